using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Server;

namespace Barnabas.Trogdor;

/// <summary>Reads and prints JSON as Kafka's Trogdor does: input may have comments, and output has Jackson's layout.</summary>
internal static class TrogdorJson
{
    private const int MaxInputDepth = 32;
    private static readonly JsonSerializerOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <exception cref="TrogdorException">The text is not a JSON object.</exception>
    public static JsonObject Parse(ReadOnlySpan<byte> utf8, string source, int maxDepth = MaxInputDepth)
    {
        var options = new JsonDocumentOptions
        {
            CommentHandling = JsonCommentHandling.Skip,
            AllowDuplicateProperties = false,
            MaxDepth = maxDepth,
        };
        try
        {
            var root = JsonNode.Parse(utf8, documentOptions: options) as JsonObject ?? throw TrogdorException.BadRequest($"{source} is not a JSON object.");
            // Strings are decoded lazily. An invalid one must fail this request, and not each later response that contains it.
            _ = Format(root);
            return root;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            throw TrogdorException.BadRequest($"{source} is not valid JSON: {error.Message}");
        }
    }

    public static JsonObject ReadFile(string path) => Parse(Encoding.UTF8.GetBytes(TextFile.Read(path)), path);

    /// <summary>Reads an argument that is either a JSON object or the path of a file with one.</summary>
    public static JsonObject ReadArgument(string argument) =>
        argument.TrimStart().StartsWith('{') ? Parse(Encoding.UTF8.GetBytes(argument), "The spec") : ReadFile(argument);

    public static string Format(JsonNode? node) => node?.ToJsonString(Compact) ?? "null";

    public static string Pretty(JsonNode? node, string indent = "") =>
        node switch
        {
            JsonObject { Count: 0 } => "{ }",
            JsonArray { Count: 0 } => "[ ]",
            JsonObject fields => $"{{\n{string.Join(",\n", fields.Select(field => PrettyField(field, indent + "  ")))}\n{indent}}}",
            JsonArray items => $"[ {string.Join(", ", items.Select(item => Pretty(item, indent)))} ]",
            _ => Format(node),
        };

    /// <summary>Returns a field of a peer's response, or an empty string if it is missing. Kafka omits empty values.</summary>
    public static string Text(this JsonNode? node, string name) => (node as JsonObject)?[name]?.ToString() ?? "";

    /// <summary>Returns a field of a peer's response, or 0 if it is missing.</summary>
    public static long Number(this JsonNode? node, string name) =>
        (node as JsonObject)?[name] is JsonValue value && value.TryGetValue(out long number) ? number : 0;

    /// <summary>Returns the sorted entries of a map in a peer's response, which has none if it is missing.</summary>
    public static IEnumerable<(string Key, JsonObject Value)> Entries(this JsonObject node, string name) =>
        (node[name] as JsonObject ?? [])
            .Where(entry => entry.Value is JsonObject)
            .Select(entry => (entry.Key, (JsonObject)entry.Value!))
            .OrderBy(entry => entry.Key, StringComparer.Ordinal);

    private static string PrettyField(KeyValuePair<string, JsonNode?> field, string indent) => $"{indent}{Format(field.Key)} : {Pretty(field.Value, indent)}";
}
