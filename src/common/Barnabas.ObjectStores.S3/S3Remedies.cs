using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Amazon.Runtime;

namespace Barnabas.ObjectStores.S3;

/// <summary>Separates the failures of S3 that need a change of the settings from those that a retry can resolve.</summary>
internal sealed class S3Remedies(S3Options options)
{
    private S3SettingNames Names => options.Names;

    private string RegionRemedy => $"The configured region is {options.Region}. Set {Names.Region} to the bucket's region";

    private string EndpointRemedy =>
        options.ServiceUrl is { } url
            ? $"Check that {url} has the scheme (http or https), host and port of the S3 API. Set it with {Names.Endpoint}"
            : $"Check the bucket's name and region. For a server other than Amazon S3, set {Names.Endpoint}";

    private string EncryptionRemedy => $"Set {Names.Encryption} to an algorithm that the server supports, or remove it to use the bucket's encryption";

    private string ConditionsRemedy =>
        $"The server must support conditional writes (If-None-Match and If-Match). Upgrade it, or set {Names.Endpoint} to one that does";

    private string PermissionsRemedy =>
        $"Grant s3:ListBucket on the bucket {options.Bucket}, and "
        + (options.IsDeleteOptional ? "s3:PutObject and s3:GetObject" : "s3:PutObject, s3:GetObject and s3:DeleteObject")
        + $" on its objects. If the bucket's policy requires an encryption header, set {Names.Encryption} and, for a specific key, {Names.KmsKey}";

    /// <summary>Returns the remedy for a failure, or null if it can be temporary.</summary>
    /// <param name="error">The failure.</param>
    /// <param name="isConditional">Whether the request was a write with a condition.</param>
    public string? Find(Exception error, bool isConditional = false)
    {
        if (error is AmazonServiceException { StatusCode: >= HttpStatusCode.MultipleChoices } response)
        {
            return ConcernsKms(response) ? FindForKms(response)
                : RejectsEncryption(response) ? EncryptionRemedy
                : isConditional && response.StatusCode == HttpStatusCode.NotImplemented ? ConditionsRemedy
                : Find(response.StatusCode, response.ErrorCode);
        }
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is AuthenticationException)
                return $"{EndpointRemedy}. To trust a private certificate authority, add it to the system's store or set SSL_CERT_FILE or AWS_CA_BUNDLE";
            // The name of a custom endpoint may not exist until its container has started.
            if (cause is SocketException { SocketErrorCode: SocketError.HostNotFound } && options.ServiceUrl is null)
                return RegionRemedy;
        }
        return null;
    }

    // Amazon S3 prefixes the codes of KMS with "KMS.", and MinIO with "kms:". A denial names the action, and an unsupported header names the service.
    private static bool ConcernsKms(AmazonServiceException error) =>
        error.ErrorCode switch
        {
            "AccessDenied" => error.Message.Contains("kms:", StringComparison.Ordinal),
            "NotImplemented" or "InvalidArgument" or "InvalidRequest" => error.Message.Contains("KMS", StringComparison.Ordinal),
            var code => code?.StartsWith("kms", StringComparison.OrdinalIgnoreCase) == true,
        };

    // Amazon S3 and MinIO use general codes for an algorithm that they do not support.
    private bool RejectsEncryption(AmazonServiceException error) =>
        options.Encryption is not null
        && error.ErrorCode is "NotImplemented" or "InvalidArgument" or "InvalidRequest"
        && error.Message.Contains("encrypt", StringComparison.OrdinalIgnoreCase);

    private string? FindForKms(AmazonServiceException error)
    {
        var key = options.KmsKey is null ? "the bucket's KMS key" : $"the KMS key in {Names.KmsKey}";
        return error switch
        {
            { ErrorCode: "KMS.ThrottlingException" or "KMS.KMSInternalException" or "KMS.KeyUnavailableException" or "KMS.DependencyTimeoutException" } => null,
            { ErrorCode: "KMS.DisabledException" or "KMS.KMSInvalidStateException" } => $"Enable {key}, or cancel its deletion",
            { StatusCode: HttpStatusCode.Forbidden } or { ErrorCode: "KMS.AccessDeniedException" } =>
                $"Grant kms:GenerateDataKey and kms:Decrypt on {key}, and check that the key's policy allows them",
            { StatusCode: HttpStatusCode.NotImplemented } => $"Configure a KMS on the server, or remove {Names.Encryption} and {Names.KmsKey}",
            { StatusCode: >= HttpStatusCode.InternalServerError } => null,
            _ => $"Check that {key} exists, is enabled and is in the bucket's region",
        };
    }

    private string? Find(HttpStatusCode status, string? code) =>
        code switch
        {
            "NoSuchBucket" or "InvalidBucketName" =>
                $"Create the bucket {options.Bucket} on {options.ServiceUrl ?? "Amazon S3"}, or correct its name or {Names.Endpoint}",
            "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "InvalidTokenId" or "ExpiredToken" =>
                $"The credentials were rejected. {options.Credentials.Remedy}",
            "PermanentRedirect" or "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" or "InvalidRegion" => RegionRemedy,
            "AccessDenied" or "AllAccessDisabled" => PermissionsRemedy,
            "InvalidObjectState" => "The object is archived. Restore it, and remove the lifecycle rule that archives it",
            "InvalidStorageClass" when Names.StorageClass is { } name => $"Set {name} to a class that the server supports",
            "InvalidEncryptionAlgorithmError" or "InvalidEncryptionMethod" => EncryptionRemedy,
            "RequestTimeTooSkewed" => "Synchronize this machine's clock",
            "RequestTimeout" or "BadDigest" or "IncompleteBody" or "SlowDown" or "TemporaryRedirect" => null,
            "XAmzContentChecksumMismatch" or "XAmzContentSHA256Mismatch" => null,
            _ => status switch
            {
                HttpStatusCode.MovedPermanently when options.ServiceUrl is null => RegionRemedy,
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => $"{options.Credentials.Remedy}. {EndpointRemedy}",
                <= HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotImplemented => EndpointRemedy,
                _ => null,
            },
        };
}
