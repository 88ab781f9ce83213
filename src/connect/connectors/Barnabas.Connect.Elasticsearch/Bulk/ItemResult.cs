using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Barnabas.Connect.Elasticsearch.Bulk;

/// <summary>The meaning of a bulk item's result.</summary>
internal enum Verdict
{
    Written,

    /// <summary>The document exists, or has a higher version.</summary>
    Conflict,

    /// <summary>The document's contents are at fault. Only this verdict lets a record be skipped as malformed.</summary>
    Malformed,

    /// <summary>The destination is at fault, or nothing shows that the record is.</summary>
    Failed,
}

/// <summary>The server's result for one bulk item, and its classification. No I/O.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Type">The error's type, or null.</param>
/// <param name="Reason">The error's reason, followed by those of its causes. It can quote the document.</param>
internal readonly partial record struct ItemResult(int Status, string? Type = null, string Reason = "")
{
    /// <summary>The type for a rejected document that a data stream has put into its failure store. The server does not return the error.</summary>
    public const string FailureStore = "failure_store";

    private const int MaxReasonLength = 500;

    /// <summary>
    /// The classification. A status or type alone proves nothing: a missing pipeline, a field limit and a broken template have the same ones as a bad value.
    /// </summary>
    public Verdict Verdict =>
        (Status, Type) switch
        {
            // A delete of a missing document has the status 404 and no error.
            (200 or 201 or 404, null) => Verdict.Written,
            (409, "version_conflict_engine_exception") => Verdict.Conflict,
            (400, "strict_dynamic_mapping_exception" or "timestamp_error") or (_, FailureStore) => Verdict.Malformed,
            (400, "document_parsing_exception") when !IndexError().IsMatch(Reason) => Verdict.Malformed,
            (400, "mapper_parsing_exception" or "document_parsing_exception" or "illegal_argument_exception") when BlamesContents => Verdict.Malformed,
            _ => Verdict.Failed,
        };

    /// <summary>The document's version according to a conflict, or null.</summary>
    public long? CurrentVersion =>
        VersionText().Match(Reason) is { Success: true } match && long.TryParse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var version)
            ? version
            : null;

    /// <summary>The error's type and the field that it names, without any of the document's values.</summary>
    public string Summary => FieldText().Match(Reason) is { Success: true } match ? $"{Type} for the {match.Value}" : $"{Type}";

    /// <summary>Whether the destination is a time series, which derives a document's ID from its dimensions and timestamp.</summary>
    public bool RejectsId => Status == 400 && Reason.Contains("_id must be unset", StringComparison.Ordinal);

    // A field's own error is decisive, because the value that it quotes can be any text.
    private bool BlamesContents => FieldError().IsMatch(Reason) || (DocumentError().IsMatch(Reason) && !IndexError().IsMatch(Reason));

    /// <summary>Reads the <c>error</c> member of an item or response, if it has one.</summary>
    public static ItemResult Read(int status, JsonElement parent)
    {
        if (parent.ValueKind != JsonValueKind.Object)
            return new(status);
        if (!parent.TryGetProperty("error"u8, out var error) || error.ValueKind == JsonValueKind.Null)
        {
            return parent.TryGetProperty("failure_store"u8, out var store) && store.ValueEquals("used"u8)
                ? new(status, FailureStore, "The document is in the data stream's failure store, together with its error")
                : new(status);
        }

        if (error.ValueKind != JsonValueKind.Object)
            return new(status, "error", error.ToString());
        List<string> reasons = [];
        for (var cause = error; cause.ValueKind == JsonValueKind.Object; cause = cause.TryGetProperty("caused_by", out var inner) ? inner : default)
        {
            if (cause.TryGetProperty("reason", out var reason))
                reasons.Add(reason.ToString());
        }

        return new(status, error.TryGetProperty("type", out var type) ? type.ToString() : "error", string.Join(": ", reasons));
    }

    /// <summary>Formats the result as one line of limited length.</summary>
    public override string ToString()
    {
        var reason = Reason.Length > MaxReasonLength ? Reason[..MaxReasonLength] + "..." : Reason;
        return $"{Status} {Type}{(reason.Length > 0 ? ": " : "")}{reason.ReplaceLineEndings(" ")}".TrimEnd();
    }

    // From the right, because the reason starts with the document's ID.
    [GeneratedRegex(@"current version \[([0-9]+)\]", RegexOptions.RightToLeft)]
    private static partial Regex VersionText();

    [GeneratedRegex(@"field \[[^\]]{1,200}\] of type \[\w{1,50}\]")]
    private static partial Regex FieldText();

    // Elasticsearch 8 starts a reason with a line and column.
    [GeneratedRegex(
        @"^(\[[0-9:]+\] )?(failed to parse field \[|object mapping for \[|Document contains at least one immense term|The number of nested documents)"
    )]
    private static partial Regex FieldError();

    [GeneratedRegex(
        "is a metadata field|cannot be changed from type|field name cannot|object field cannot contain only|object field starting or ending with"
            + "|Could not dynamically add mapping for field|can't merge a non object mapping|data stream timestamp field|documents must contain a single-valued"
            + "|is outside of ranges of currently writable indices|Error extracting routing"
    )]
    private static partial Regex DocumentError();

    [GeneratedRegex("Limit of|to parse mapping|(dynamic|index)[ _]template|_id must be unset", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex IndexError();
}
