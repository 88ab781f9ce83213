using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml;
using Barnabas.Client.Serialization;

namespace Barnabas.Hosting.Handlers;

/// <summary>Distinguishes a malformed record from a deserializer that is temporarily unable to work. If in doubt, the record is not malformed.</summary>
internal static class DeserializationErrors
{
    /// <summary>Whether a deserializer calls a schema registry, and reports all malformed data as <see cref="SerializationException"/>.</summary>
    public static bool UsesRegistry(object deserializer) => deserializer is IRegistryDeserializer;

    /// <param name="error">The exception of a deserializer.</param>
    /// <param name="usesRegistry">Whether exceptions of other types can come from the registry's credentials callback instead of the data.</param>
    public static bool IsMalformed(Exception error, bool usesRegistry)
    {
        var isMalformed = error is SerializationException || (!usesRegistry && IsDataError(error));
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is IRegistryError registry)
                return registry.IsSchemaNotFound;
            if (IsOutage(cause))
                return false;
        }

        return isMalformed;
    }

    /// <summary>Whether an application's own deserializer failed because of the network, so that valid records fail too.</summary>
    public static bool IsUnavailable(Exception error) => IsOutage(error) || (error.InnerException is { } cause && IsUnavailable(cause));

    // The exceptions of parsers, and of constructors and setters that validate their arguments.
    private static bool IsDataError(Exception error) =>
        error
            is ArgumentException
                or FormatException
                or OverflowException
                or InvalidCastException
                or IndexOutOfRangeException
                or InvalidDataException
                or JsonException
                or XmlException
                or System.Runtime.Serialization.SerializationException;

    private static bool IsOutage(Exception error) =>
        error
            is HttpRequestException
                or SocketException
                or OperationCanceledException
                or UnauthorizedAccessException
                or AuthenticationException
                or ObjectDisposedException
                or (TimeoutException and not RegexMatchTimeoutException);
}
