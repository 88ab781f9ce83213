namespace Barnabas.ObjectStores.S3;

/// <summary>Options for an <see cref="S3Store"/>.</summary>
internal sealed class S3Options
{
    /// <summary>The smallest part that S3 accepts, except for an object's last.</summary>
    public const int MinPartBytes = 5 * 1024 * 1024;

    public const int DefaultPartBytes = 16 * 1024 * 1024;

    /// <summary>The default of <see cref="ReadRetryTime"/>, for callers that have their own retries.</summary>
    public static readonly TimeSpan BriefRetryTime = TimeSpan.FromSeconds(3);

    public required string Bucket { get; init; }

    public required string Region { get; init; }

    public required S3CredentialSource Credentials { get; init; }

    public required S3SettingNames Names { get; init; }

    /// <summary>The address of an S3-compatible server; null for Amazon S3.</summary>
    public string? ServiceUrl { get; init; }

    public bool UsesPathStyle { get; init; }

    public bool ChecksCertificate { get; init; } = true;

    /// <summary>The SDK's immediate retries of each request.</summary>
    public int Retries { get; init; }

    /// <summary>The time for which a read or listing is retried after a transient failure, unless it makes progress.</summary>
    public TimeSpan ReadRetryTime { get; init; } = BriefRetryTime;

    /// <inheritdoc cref="StallHandler.StartTimeout"/>
    public TimeSpan StartTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <inheritdoc cref="StallHandler.StallTimeout"/>
    public TimeSpan StallTimeout { get; init; } = StallHandler.DefaultTimeout;

    /// <summary>
    /// Whether the server verifies an upload by its signed SHA-256, whose computation blocks the caller. Otherwise it verifies a CRC32C, or an MD5 digest if it
    /// lacks that feature.
    /// </summary>
    public bool SignsPayloads { get; init; }

    /// <summary>Whether uploads always have a Content-MD5 header.</summary>
    public bool SendsDigest { get; init; }

    /// <summary>The size of the parts in which larger objects are written.</summary>
    public int PartBytes { get; init; } = DefaultPartBytes;

    /// <summary>Whether a denied deletion keeps the object instead of failing.</summary>
    public bool IsDeleteOptional { get; init; }

    /// <summary>The algorithm of server-side encryption; null for the bucket's default.</summary>
    public string? Encryption { get; init; }

    public string? KmsKey { get; init; }

    public string? CannedAcl { get; init; }

    /// <summary>The storage class of new objects; null for the server's default.</summary>
    public string? StorageClass { get; init; }
}

/// <summary>The names by which the user sets the options, for remedies.</summary>
internal sealed record S3SettingNames(string Endpoint, string Region, string Encryption, string KmsKey, string? StorageClass = null);
