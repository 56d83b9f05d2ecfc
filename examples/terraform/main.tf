# Manages the network and the servers of a cluster.yaml from Terraform, as one CloudFormation stack.
# docs/setup.md describes the stack. First run: baton cloudformation -c cluster.yaml --instances > stack.yaml

terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 4.0" }
  }
}

variable "parameters" {
  description = "Parameters of the stack, such as Zone2, InstanceType or ServicePort"
  type        = map(string)
  default     = {}
}

# Baton changes routes and address associations during a failover. If they were Terraform resources, each terraform
# apply would revert those changes. Inside a CloudFormation stack, Terraform leaves them alone.
resource "aws_cloudformation_stack" "cluster" {
  name          = "cluster"
  template_body = file("${path.module}/stack.yaml")
  parameters    = var.parameters
  capabilities  = ["CAPABILITY_IAM"]
}

output "ids" {
  description = "The AWS IDs to copy into cluster.yaml"
  value       = aws_cloudformation_stack.cluster.outputs
}
