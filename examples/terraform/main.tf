# The network and the servers of a cluster.yaml, as one stack that Terraform creates, updates and destroys.
# docs/setup.md says what it has. First type: baton cloudformation -c cluster.yaml --instances > stack.yaml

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

# Baton moves routes and addresses. As resources of Terraform, each apply would move them back; in a stack they stay.
resource "aws_cloudformation_stack" "cluster" {
  name          = "cluster"
  template_body = file("${path.module}/stack.yaml")
  parameters    = var.parameters
  capabilities  = ["CAPABILITY_IAM"]
}

output "ids" {
  description = "The ids to write into cluster.yaml"
  value       = aws_cloudformation_stack.cluster.outputs
}
