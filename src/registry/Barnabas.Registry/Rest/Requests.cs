using System.Text.Json;
using Barnabas.Registry.Rules;
using Barnabas.Registry.State;
using Barnabas.Web.Rest;

namespace Barnabas.Registry.Rest;

/// <summary>Reads the parameters that several routes share.</summary>
internal static class Requests
{
    public const string ContextParameter = "context";

    public static string ParseContext(string text) => "." + text.Trim(':').TrimStart('.');

    /// <summary>Qualifies a subject with the context of the URL.</summary>
    public static string Qualify(this RestContext request, string subject) => SubjectNames.Qualify(request.Parameter(ContextParameter), subject);

    public static SubjectAccess Access(this RestContext request) => (SubjectAccess)request.Caller!;

    /// <summary>Returns the path's subject, or the subject for which it is an alias. The caller must be allowed to read both.</summary>
    public static string SubjectToRead(this RestContext request, RegistryState state) => request.Subject(state, request.Access().RequireRead);

    /// <summary>Like <see cref="SubjectToRead"/>, but requires permission to write.</summary>
    public static string SubjectToWrite(this RestContext request, RegistryState state) => request.Subject(state, request.Access().RequireWrite);

    public static string SubjectPrefix(this RestContext request) =>
        request.QueryValue("subjectPrefix") is { } prefix and not SubjectNames.AnyContext ? request.Qualify(prefix)
        : request.Qualify("") is { Length: > 0 } context ? context
        : SubjectNames.AnyContext;

    /// <summary>Returns the path's version, or -1 for the latest.</summary>
    public static int Version(this RestContext request) =>
        request.Parameter("version").Trim() is var text && text.Equals("latest", StringComparison.OrdinalIgnoreCase) ? -1
        : int.TryParse(text, out var version) && version is -1 or > 0 ? version
        : throw RegistryException.InvalidVersion(text);

    public static bool IncludesDeleted(this RestContext request) => request.Flag("deleted") || request.Flag("deletedOnly");

    public static bool InlinesReferences(this RestContext request) => "resolved".Equals(request.QueryValue("format"), StringComparison.OrdinalIgnoreCase);

    public static bool AcceptsNewFields(this RestContext request) =>
        (request.Request.Header("Confluent-Accept-Unknown-Properties") ?? request.Request.Header("Confluent-Client-Version")) is not null;

    /// <summary>Whether the caller may be an old Java client, which fails on any unknown response field.</summary>
    public static bool RejectsNewFields(this RestContext request) =>
        request.Request.Header("User-Agent")?.StartsWith("Java/", StringComparison.Ordinal) == true
        && !request.AcceptsNewFields()
        && request.QueryValue("normalize") is null;

    /// <summary>Applies <c>offset</c> and <c>limit</c>.</summary>
    public static IEnumerable<T> Page<T>(this RestContext request, IEnumerable<T> items) =>
        items.Skip(request.Number("offset") ?? 0).Take(request.Number("limit") is > 0 and var limit ? limit : int.MaxValue);

    public static T ReadBody<T>(this RestContext request, Func<JsonElement, T> read)
    {
        if (request.Request.Body.IsEmpty)
            throw RegistryException.InvalidRequest("The request has no body.");
        using var document = ParseBody(request);
        try
        {
            return read(document.RootElement);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // Invalid UTF-8 and unpaired surrogates cause an InvalidOperationException when a string is read.
            throw RegistryException.InvalidRequest(error.Message);
        }
    }

    private static string Subject(this RestContext request, RegistryState state, Func<string, string> authorize)
    {
        var subject = authorize(request.Qualify(request.Parameter("subject")));
        return state.OwnConfig(subject)?.Alias is { Length: > 0 } alias ? authorize(SubjectNames.Qualify(SubjectNames.ContextOf(subject), alias)) : subject;
    }

    private static JsonDocument ParseBody(RestContext request)
    {
        try
        {
            return JsonDocument.Parse(request.Request.ReadText(), new JsonDocumentOptions { MaxDepth = 32 });
        }
        catch (JsonException error)
        {
            throw new RegistryException(400, $"The request body is not valid JSON: {error.Message}");
        }
    }

    private static int? Number(this RestContext request, string name) =>
        request.QueryValue(name) is not { Length: > 0 } text ? null
        : int.TryParse(text, out var number) ? number
        : throw new RegistryException(400, $"The query parameter '{name}' must be an integer.");
}
