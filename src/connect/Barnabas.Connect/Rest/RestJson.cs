using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Connect.Herding;
using Barnabas.Connect.Tasks;
using Barnabas.Web;

namespace Barnabas.Connect.Rest;

/// <summary>Reads and writes JSON request and response bodies in Kafka Connect's format.</summary>
internal static class RestJson
{
    private static readonly JsonWriterOptions Writing = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    // Request bodies copied from tutorials often contain comments.
    private static readonly JsonDocumentOptions Reading = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    public static Task WriteAsync(RestContext context, int status, Action<Utf8JsonWriter> write)
    {
        Write(context.Response, status, write);
        return Task.CompletedTask;
    }

    /// <summary>Creates an error response.</summary>
    public static HttpAnswer Error(int status, string message)
    {
        var response = new HttpAnswer();
        Write(response, status, json =>
        {
            json.WriteStartObject();
            json.WriteNumber("error_code", status);
            json.WriteString("message", message);
            json.WriteEndObject();
        });
        return response;
    }

    /// <exception cref="RestException">The body is not a JSON object (400).</exception>
    public static JsonElement ReadObject(RestContext context)
    {
        try
        {
            using var document = JsonDocument.Parse(context.Request.ReadText(), Reading);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? document.RootElement.Clone()
                : throw new RestException(400, "The body is not a JSON object.");
        }
        catch (JsonException error)
        {
            throw new RestException(400, "The body is not valid JSON: " + error.Message);
        }
    }

    /// <summary>
    /// Reads a configuration. Numbers and booleans become strings, and null marks a key for removal. If a key is repeated, the last value wins.
    /// </summary>
    /// <exception cref="RestException">A value is an object or a list (400).</exception>
    public static Dictionary<string, string?> ReadConfigs(JsonElement json)
    {
        if (json.ValueKind != JsonValueKind.Object)
            throw new RestException(400, "The configuration is not a JSON object.");
        var configs = new Dictionary<string, string?>();
        foreach (var property in json.EnumerateObject())
            configs[property.Name] = TextOf(property.Name, property.Value);
        return configs;
    }

    /// <summary>Converts a scalar JSON value to a string. Returns null for JSON null.</summary>
    /// <exception cref="RestException">The value is an object or an array (400).</exception>
    public static string? TextOf(string name, JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.String => value.GetString(),
            JsonValueKind.Null => null,
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
            JsonValueKind.Object when name == "config" => throw new RestException(
                400,
                "The value of config must be a string, a number or a boolean. For PUT, send only the settings, without the name and config wrapper."
            ),
            _ => throw new RestException(400, $"The value of {name} must be a string, a number or a boolean."),
        };

    public static void Configs(Utf8JsonWriter json, IReadOnlyDictionary<string, string> configs)
    {
        json.WriteStartObject();
        foreach (var (name, value) in configs)
            json.WriteString(name, value);
        json.WriteEndObject();
    }

    public static void Info(Utf8JsonWriter json, ConnectorInfo info)
    {
        json.WriteStartObject();
        json.WriteString("name", info.Name);
        json.WritePropertyName("config");
        Configs(json, info.Configs);
        json.WriteStartArray("tasks");
        for (var task = 0; task < info.TaskCount; task++)
        {
            json.WriteStartObject();
            json.WriteString("connector", info.Name);
            json.WriteNumber("task", task);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteString("type", TypeName(info.IsSource));
        json.WriteEndObject();
    }

    public static void Status(Utf8JsonWriter json, ConnectorStatus status)
    {
        json.WriteStartObject();
        json.WriteString("name", status.Name);
        json.WriteStartObject("connector");
        State(json, status.Connector);
        json.WriteEndObject();
        json.WriteStartArray("tasks");
        foreach (var (task, state) in status.Tasks.OrderBy(entry => entry.Key))
        {
            json.WriteStartObject();
            json.WriteNumber("id", task);
            State(json, state);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteString("type", TypeName(status.IsSource));
        json.WriteEndObject();
    }

    public static void State(Utf8JsonWriter json, Status status)
    {
        json.WriteString("state", status.State.ToString().ToUpperInvariant());
        json.WriteString("worker_id", status.WorkerId);
        if (status.Trace is not null)
            json.WriteString("trace", status.Trace);
        if (status.Version is not null)
            json.WriteString("version", status.Version);
        if (status.Progress is not null)
            json.WriteString("progress", status.Progress);
        if (status.Difference is not null)
            json.WriteString("replica_differs", status.Difference);
        if (status.Records is { } counts)
            Fields(json, "records", counts.ToFields());
        if (status.Lost is { } lost)
            Fields(json, "lost", lost.ToFields());
        if (status.Waiting is not { } waiting)
            return;
        json.WriteString("waits_for", waiting.Reason);
        json.WriteString("waits_since", waiting.SinceText);
    }

    public static string TypeName(bool? isSource) =>
        isSource switch
        {
            true => "source",
            false => "sink",
            null => "unknown",
        };

    private static void Fields(Utf8JsonWriter json, string property, IEnumerable<(string Name, object Value)> fields)
    {
        json.WriteStartObject(property);
        foreach (var (name, value) in fields)
        {
            if (value is long number)
                json.WriteNumber(name, number);
            else
                json.WriteString(name, (string)value);
        }

        json.WriteEndObject();
    }

    private static void Write(HttpAnswer response, int status, Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, Writing))
            write(json);
        response.Status = status;
        response.ContentType = "application/json";
        response.Body = buffer.GetBuffer().AsMemory(0, (int)buffer.Length);
    }
}
