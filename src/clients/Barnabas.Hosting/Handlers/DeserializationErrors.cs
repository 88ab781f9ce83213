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
    private const string RegistryAssembly = "Barnabas.SchemaRegistry";
    private const string RegistryException = "Barnabas.SchemaRegistry.SchemaRegistryException";

    // The registry's own error code. A 404 without it can come from a proxy or a wrong URL.
    private const int SchemaNotFound = 40403;

    /// <summary>Whether a deserializer calls a schema registry, and reports all malformed data as <see cref="SerializationException"/>.</summary>
    public static bool UsesRegistry(object deserializer) => deserializer.GetType().Assembly.GetName().Name == RegistryAssembly;

    /// <param name="error">The exception of a deserializer.</param>
    /// <param name="usesRegistry">Whether exceptions of other types can come from the registry's credentials callback instead of the data.</param>
    public static bool IsMalformed(Exception error, bool usesRegistry)
    {
        var isMalformed = error is SerializationException || (!usesRegistry && IsDataError(error));
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause.GetType().FullName == RegistryException)
                return RegistryErrorCodeOf(cause) == SchemaNotFound;
            if (IsOutage(cause))
                return false;
        }

        return isMalformed;
    }

    /// <summary>Whether a deserializer failed because of a schema registry or the network, so that valid records fail too.</summary>
    public static bool IsUnavailable(Exception error) =>
        error.GetType().FullName == RegistryException
            ? RegistryErrorCodeOf(error) != SchemaNotFound
            : IsOutage(error) || (error.InnerException is { } cause && IsUnavailable(cause));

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

    // A package reference would add Avro and Protobuf to every application. The trimmer preserves a property that constant strings name.
    private static int? RegistryErrorCodeOf(Exception error) =>
        Type.GetType(RegistryException + ", " + RegistryAssembly) is { } type && type.IsInstanceOfType(error)
            ? type.GetProperty("RegistryErrorCode")?.GetValue(error) as int?
            : null;
}
