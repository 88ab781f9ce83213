using System.Text;
using Barnabas.Operations.Probing;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Records;

/// <summary>The filter of a record search. An empty condition matches everything. Immutable.</summary>
/// <param name="text">Case-insensitive text that the key, the value or a header must contain.</param>
/// <param name="keyText">Case-insensitive text that the key must contain.</param>
/// <param name="path">A JSONPath ($.order.id) or comparison ($.price > 5) that a JSON value must match.</param>
/// <param name="key">The exact key, as it is stored or displayed.</param>
/// <exception cref="FormatException">The path is invalid.</exception>
internal sealed class RecordFilter(string text, string keyText, string path, string key = "")
{
    public TextMatcher? Text { get; } = text.Length == 0 ? null : new(text);

    public TextMatcher? KeyText { get; } = keyText.Length == 0 ? null : new(keyText);

    public JsonPathFilter? Path { get; } = path.Length == 0 ? null : new(path);

    public KeyFilter? Key { get; } = key.Length == 0 ? null : new(key);

    /// <returns>Null if the record may match, but could not be decoded, or has JSON that is too deep or too large to decide.</returns>
    /// <exception cref="FormatException">A regular expression in the path is invalid or too slow.</exception>
    public bool? Matches(DecodedRecord record) =>
        (MatchesKey(record.Key) & MatchesText(record)) is var texts and not false ? texts & MatchesPath(record.Value) : false;

    public bool? MatchesKey(Payload payload) =>
        (Key is null || IsKey(payload)) && KeyText?.IsIn(payload) != false ? true
        : payload.IsUndecoded ? null
        : false;

    private bool IsKey(Payload payload) =>
        payload.Bytes is { } bytes
        && (
            Key!.Matches(bytes)
            || (payload.Format is not null && Key.Matches(Encoding.UTF8.GetBytes(payload.Text)))
            || (
                payload is { Kind: ContentKind.Binary } or { IsGuess: true }
                && key.Equals("0x" + Convert.ToHexString(bytes), StringComparison.OrdinalIgnoreCase)
            )
        );

    private bool? MatchesText(DecodedRecord record) =>
        Text is null
        || Text.IsIn(record.Key)
        || Text.IsIn(record.Value)
        || record.Source.Headers.Any(header => Text.IsIn(header.Key) || Text.IsInDetected(header.Value.GetValueOrDefault().Span))
            ? true
        : record.Key.IsUndecoded || record.Value.IsUndecoded ? null
        : false;

    private bool? MatchesPath(Payload value) =>
        Path is null
            ? true
            : value switch
            {
                { Text: "" } or { IsGuess: true } => value.IsUndecoded ? null : false,
                // RecordScreen has seen only the values without a format.
                { Format: not null } when Path.Screen.Excludes(Encoding.UTF8.GetBytes(value.Text)) => false,
                _ => Path.Matches(value.Text) is var matches && matches == false && value.IsUndecoded ? null : matches,
            };
}
