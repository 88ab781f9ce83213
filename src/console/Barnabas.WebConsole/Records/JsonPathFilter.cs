using System.Text.Json;
using Barnabas.Operations;
using Barnabas.Schemas.JsonPaths;

namespace Barnabas.WebConsole.Records;

/// <summary>Tests the text of records against a user's JSONPath or comparison. Thread-safe.</summary>
/// <exception cref="FormatException">The path is invalid or too complex.</exception>
internal sealed class JsonPathFilter(string path)
{
    private readonly JsonPathPredicate _predicate = new(path);
    private readonly bool _mayReachOmitted =
        path.Contains("..", StringComparison.Ordinal) || path.Count(letter => letter is '.' or '[') >= SearchableJson.MaxDepth;

    public JsonPathScreen Screen { get; } = new(path);

    /// <returns>Null if the value is too deep or too large to decide. False if it is not JSON.</returns>
    /// <exception cref="FormatException">A regular expression is invalid or too slow.</exception>
    public bool? Matches(string text)
    {
        try
        {
            var json = new SearchableJson(LoneSurrogates.Replace(text));
            var matches = json.IsTooLarge ? null : _predicate.Test(json.Root, json.Root);
            return matches == false && json.IsTooDeep && _mayReachOmitted ? null : matches;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
