using System.Net;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;

namespace Barnabas.ObjectStores;

/// <summary>The client configuration and error texts that all users of S3 share.</summary>
internal static class S3Clients
{
    public static AmazonS3Config CreateConfig(S3Options options)
    {
        var config = new AmazonS3Config
        {
            ForcePathStyle = options.UsesPathStyle,
            MaxErrorRetry = options.Retries,
            // Many S3-compatible servers reject the trailing checksums that the SDK sends by default.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (options.ServiceUrl is { } url)
            (config.ServiceURL, config.AuthenticationRegion) = (url, options.Region);
        else
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region);
        return config;
    }

    /// <summary>Describes an error response, or returns null for any other failure. The SDK's inner exception has only its class name as its message.</summary>
    public static string? Describe(Exception error)
    {
        if (error is not AmazonServiceException { InnerException: HttpErrorResponseException { Response: var response } } failure)
            return null;
        const string header = "x-amz-bucket-region";
        var isRedirect = failure.StatusCode is HttpStatusCode.MovedPermanently or HttpStatusCode.BadRequest && response.IsHeaderPresent(header);
        var region = isRedirect ? $". The bucket is in the region {response.GetHeaderValue(header)}" : "";
        return $"HTTP {(int)failure.StatusCode}: {failure.Message.TrimEnd('.')}{region}";
    }
}
