/**
 * Defines the EC2 instances of a CloudFormation template so that a stack update does not restart or replace them.
 *
 * CloudFormation restarts an instance whose type or user data changes. It restarts all instances at once, and
 * `DependsOn` would wait only for EC2, not for the service. So these settings are in a launch template, and the
 * instance is pinned to that template's first version.
 *
 * An image given by its SSM parameter name is resolved by EC2 at launch, so a new release of the image changes nothing
 * in the stack. Changing an image ID would replace the instance, which fails harmlessly because its address is in use.
 *
 * @module
 */
import { ref, type Section, sub, type Value } from "./yaml.ts";

/** The settings of an instance that apply only at its launch. `image` and `type` are names of stack parameters. */
export interface LaunchSettings {
  image: string;
  type: string;
  /** A text for `Fn::Sub`. */
  userData?: string | undefined;
}

/** Returns the parameters for the image and the type of some instances. */
export function launchParameters(
  { image, type }: LaunchSettings,
  defaults: { image: string; instanceType: string },
  whose: string,
): Section["entries"] {
  return {
    [image]: {
      Type: "String",
      Default: defaults.image,
      Description: `AMI of the ${whose}, as an AMI ID or an SSM parameter name; used only when they are created`,
    },
    [type]: {
      Type: "String",
      Default: defaults.instanceType,
      Description: `Instance type of new ${whose}; existing instances keep their type`,
    },
  };
}

/** Returns the condition that distinguishes an AMI ID from an SSM parameter name. */
export function imageCondition({ image }: LaunchSettings): Section["entries"] {
  const start = { "Fn::Select": [0, { "Fn::Split": ["-", ref(image)] }] };
  return { [`${image}IsFixed`]: { "Fn::Equals": [start, "ami"] } };
}

/** Returns an instance and its launch template. */
export function instanceWithLaunchTemplate(
  id: string,
  { image, type, userData }: LaunchSettings,
  { Properties, ...attributes }: { Properties: Record<string, Value>; [attribute: string]: Value },
): Section["entries"] {
  const ImageId = { "Fn::If": [`${image}IsFixed`, ref(image), ref("AWS::NoValue")] };
  const LaunchTemplateData = {
    ImageId: { "Fn::If": [`${image}IsFixed`, ref("AWS::NoValue"), sub(`resolve:ssm:\${${image}}`)] },
    InstanceType: ref(type),
    MetadataOptions: { HttpTokens: "required" },
    ...userData !== undefined && { UserData: { "Fn::Base64": sub(userData) } },
  };
  const LaunchTemplate = { LaunchTemplateId: ref(`${id}Launch`), Version: "1" };
  return {
    [`${id}Launch`]: { Type: "AWS::EC2::LaunchTemplate", Properties: { LaunchTemplateData } },
    [id]: { Type: "AWS::EC2::Instance", ...attributes, Properties: { ImageId, LaunchTemplate, ...Properties } },
  };
}
