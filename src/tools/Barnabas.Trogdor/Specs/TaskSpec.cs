using System.Text;
using System.Text.Json.Nodes;

namespace Barnabas.Trogdor.Specs;

/// <summary>The fields that all task specs have, and the spec's JSON, which peers receive unchanged. Immutable.</summary>
internal sealed class TaskSpec
{
    // Kafka's maximum duration. With the same bound on the start, their sum cannot overflow.
    private const long MaxMs = 1_000_000_000_000_000;

    private readonly byte[] _json;

    /// <exception cref="TrogdorException">A common field is missing or invalid.</exception>
    public TaskSpec(JsonNode? json)
    {
        var fields = new FieldReader(json as JsonObject ?? throw TrogdorException.BadRequest("The spec must be a JSON object."), "the spec");
        ClassName = fields.Text("class") is { Length: > 0 } name ? name : throw fields.Malformed("class", "the name of a spec class");
        StartMs = Math.Clamp(fields.Long("startMs"), 0, MaxMs);
        DurationMs = Math.Clamp(fields.Long("durationMs"), 0, MaxMs);
        _json = Encoding.UTF8.GetBytes(TrogdorJson.Format(json));
    }

    public string ClassName { get; }

    /// <summary>The start, in Unix epoch milliseconds.</summary>
    public long StartMs { get; }

    public long DurationMs { get; }

    public long EndMs => StartMs + DurationMs;

    public int SizeInBytes => _json.Length;

    /// <exception cref="TrogdorException">The ID is empty, too long, or has control characters, which would corrupt logs and tables.</exception>
    public static string CheckId(string id, string request) =>
        id.Length == 0 ? throw TrogdorException.BadRequest($"Invalid empty ID in {request} request.")
        : id.Length > TrogdorLimits.IdLength || id.Any(char.IsControl)
            ? throw TrogdorException.BadRequest($"A task ID must have at most {TrogdorLimits.IdLength} characters and no control characters.")
        : id;

    /// <summary>Returns a new copy of the JSON.</summary>
    public JsonObject ToJson() => JsonNode.Parse(_json)!.AsObject();

    /// <summary>Returns a spec whose start is not in the past, so that it runs for its whole duration.</summary>
    public TaskSpec StartingNoEarlierThan(long nowMs)
    {
        var json = ToJson();
        json["startMs"] = Math.Max(nowMs, StartMs);
        return new TaskSpec(json);
    }

    public bool IsSameAs(TaskSpec other) => JsonNode.DeepEquals(ToJson(), other.ToJson());
}
