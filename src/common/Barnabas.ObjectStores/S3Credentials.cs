using System.Diagnostics.CodeAnalysis;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.SecurityToken;

namespace Barnabas.ObjectStores;

/// <summary>Creates the credentials of an <see cref="S3Store"/>.</summary>
internal static class S3Credentials
{
    /// <summary>Returns null for the default chain, which the client resolves on first use.</summary>
    /// <remarks>
    /// The SDK creates its STS client by reflection, so Native AOT must keep the constructors. A registered factory would not receive the credentials that
    /// assume the role.
    /// </remarks>
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    public static AWSCredentials? Create(S3Options options)
    {
        var own = options.AccessKey is var (id, secret) ? new BasicAWSCredentials(id, secret) : null;
        return options.Role is var (arn, session, externalId)
            ? new AssumeRoleAWSCredentials(own ?? DefaultAWSCredentialsIdentityResolver.GetCredentials(), arn, session, new() { ExternalId = externalId })
            : own;
    }
}
