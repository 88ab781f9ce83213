using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Amazon.Runtime;

namespace Barnabas.Server.S3;

/// <summary>Separates the failures of S3 that need a change of the settings from those that a retry can resolve.</summary>
internal sealed class S3Remedies(S3Settings settings, string credentialsRemedy)
{
    private string Endpoint => $"{settings.KeyOf(S3Settings.EndpointKey)} or AWS_ENDPOINT_URL";

    private string RegionRemedy =>
        $"The configured region is {settings.Client.Region}. Set {settings.KeyOf(S3Settings.RegionKey)} or AWS_REGION to the bucket's region";

    private string EndpointRemedy =>
        settings.Client.ServiceUrl is { } url
            ? $"Check that {url} has the scheme (http or https), host and port of the S3 API. Set it with {Endpoint}"
            : $"Check the bucket's name and region. For a server other than Amazon S3, set {Endpoint}";

    /// <summary>Returns the remedy for a failure, or null if it can be temporary.</summary>
    public string? Find(Exception error)
    {
        if (error is AmazonServiceException { StatusCode: >= HttpStatusCode.MultipleChoices } response)
            return Find(response.StatusCode, response.ErrorCode);
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is AuthenticationException)
                return $"{EndpointRemedy}. To trust a private certificate authority, add it to the system's store or set SSL_CERT_FILE";
            // The name of a custom endpoint may not exist until its container has started.
            if (cause is SocketException { SocketErrorCode: SocketError.HostNotFound } && settings.Client.ServiceUrl is null)
                return RegionRemedy;
        }
        return null;
    }

    private string? Find(HttpStatusCode status, string? code) =>
        code switch
        {
            "NoSuchBucket" or "InvalidBucketName" =>
                $"Create the bucket {settings.Client.Bucket} on {settings.Client.ServiceUrl ?? "Amazon S3"}, or correct its name or {Endpoint}",
            "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "InvalidTokenId" or "ExpiredToken" =>
                $"The credentials were rejected. {credentialsRemedy}",
            "PermanentRedirect" or "AuthorizationHeaderMalformed" or "IllegalLocationConstraintException" or "InvalidRegion" => RegionRemedy,
            "AccessDenied" or "AllAccessDisabled" =>
                $"Grant s3:ListBucket on the bucket {settings.Client.Bucket}, and s3:PutObject, s3:GetObject and s3:DeleteObject on its objects",
            "InvalidObjectState" => "The object is archived. Restore it, and remove the lifecycle rule that archives the objects of tiered storage",
            "InvalidStorageClass" => $"Set {settings.KeyOf(S3Settings.StorageClassKey)} to a class that the server supports",
            "RequestTimeTooSkewed" => "Synchronize this machine's clock",
            "RequestTimeout" or "BadDigest" or "IncompleteBody" or "XAmzContentChecksumMismatch" or "SlowDown" or "TemporaryRedirect" => null,
            _ => status switch
            {
                HttpStatusCode.MovedPermanently when settings.Client.ServiceUrl is null => RegionRemedy,
                HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => $"{credentialsRemedy}. {EndpointRemedy}",
                <= HttpStatusCode.MethodNotAllowed or HttpStatusCode.NotImplemented => EndpointRemedy,
                _ => null,
            },
        };
}
