namespace Barnabas.ObjectStores;

/// <summary>Options for an S3 client. A class, so that its text does not include the secret key.</summary>
internal sealed class S3Options
{
    public required string Bucket { get; init; }

    public required string Region { get; init; }

    /// <summary>The address of an S3-compatible server; null for Amazon S3.</summary>
    public string? ServiceUrl { get; init; }

    public bool UsesPathStyle { get; init; }

    /// <summary>The client's retries per request.</summary>
    public int Retries { get; init; }

    /// <summary>Whether uploads have a Content-MD5 header.</summary>
    public bool SendsDigest { get; init; }

    public string? Encryption { get; init; }

    public string? KmsKey { get; init; }

    public string? CannedAcl { get; init; }

    /// <summary>Static credentials; null for the AWS SDK's default chain.</summary>
    public (string Id, string Secret)? AccessKey { get; init; }

    /// <summary>A role to assume with the other credentials, or null.</summary>
    public (string Arn, string SessionName, string? ExternalId)? Role { get; init; }
}
