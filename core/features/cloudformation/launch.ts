/**
 * Instances that an update of the stack leaves alone.
 *
 * CloudFormation restarts an instance whose type or user data changes, and replaces it for another image. It does so
 * with all instances at once, and `DependsOn` would wait only for EC2, not for the service. So these settings are in a
 * launch template, and the instance stays with its first version. EC2 looks the image up at the launch.
 *
 * @module
 */
import { ref, type Section, sub, type Value } from "./yaml.ts";

/** The settings of an instance that apply only at its launch. `image` and `type` name parameters. */
export interface LaunchSettings {
  image: string;
  type: string;
  /** A text for `Fn::Sub`. */
  userData?: string | undefined;
}

const ONLY_AT_LAUNCH = "; existing instances keep theirs";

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
      Description: `Image of the ${whose}, as the name of an SSM parameter${ONLY_AT_LAUNCH}`,
    },
    [type]: { Type: "String", Default: defaults.instanceType, Description: `Type of the ${whose}${ONLY_AT_LAUNCH}` },
  };
}

/** Returns an instance and its launch template. */
export function launched(
  id: string,
  { image, type, userData }: LaunchSettings,
  { Properties, ...attributes }: { Properties: Record<string, Value>; [attribute: string]: Value },
): Section["entries"] {
  const LaunchTemplateData = {
    ImageId: sub(`resolve:ssm:\${${image}}`),
    InstanceType: ref(type),
    MetadataOptions: { HttpTokens: "required" },
    ...userData !== undefined && { UserData: { "Fn::Base64": sub(userData) } },
  };
  const LaunchTemplate = { LaunchTemplateId: ref(`${id}Launch`), Version: "1" };
  return {
    [`${id}Launch`]: { Type: "AWS::EC2::LaunchTemplate", Properties: { LaunchTemplateData } },
    [id]: { Type: "AWS::EC2::Instance", ...attributes, Properties: { LaunchTemplate, ...Properties } },
  };
}
