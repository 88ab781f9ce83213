using System.Net;
using Barnabas.Client.Serialization;
using Barnabas.Protocol;

namespace Barnabas.SchemaRegistry;

/// <summary>The registry rejected a request or did not respond. <see cref="KafkaException.IsRetriable"/> is true if a retry may succeed.</summary>
public sealed class SchemaRegistryException : KafkaException, IRegistryError
{
    private const int MaxQuotedCharacters = 500;

    internal SchemaRegistryException(string message, Exception? inner = null, ErrorCode code = ErrorCode.NetworkException)
        : base(code, message, inner) => SerializerOutages.Mark(this);

    internal SchemaRegistryException(string message, HttpStatusCode status, int registryErrorCode, Exception? inner = null)
        : base(ErrorCode.UnknownServerError, message, inner)
    {
        (Status, RegistryErrorCode) = (status, registryErrorCode);
        // Only these are the registry's verdict on a schema. Without the registry's own error code, they can come from a proxy or a wrong URL.
        if (status is not (HttpStatusCode.NotFound or HttpStatusCode.Conflict or HttpStatusCode.UnprocessableEntity) || registryErrorCode is 0 or 404)
            SerializerOutages.Mark(this);
    }

    /// <summary>Truncates untrusted text for use in an error message.</summary>
    internal static string Quote(string text) => text.Length <= MaxQuotedCharacters ? text : text[..MaxQuotedCharacters] + "…";

    /// <summary>The HTTP status code, or null if there was no response.</summary>
    public HttpStatusCode? Status { get; }

    /// <summary>The registry's error code, such as 40401 for an unknown subject, or 0 if absent.</summary>
    public int RegistryErrorCode { get; }

    // A 404 without the registry's own error code can come from a proxy or a wrong URL.
    bool IRegistryError.IsSchemaNotFound => RegistryErrorCode == 40403;
}
