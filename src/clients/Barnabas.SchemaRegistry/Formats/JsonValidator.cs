using System.Text.Json;

namespace Barnabas.SchemaRegistry.Formats;

/// <summary>Validates JSON against a JSON Schema of draft 4, 6, 7, 2019-09 or 2020-12. Ignores <c>format</c> and <c>$vocabulary</c>. Thread-safe.</summary>
internal sealed class JsonValidator(JsonSchemaSet schemas)
{
    /// <exception cref="InvalidDataException">The JSON does not match the schema, or the schema cannot be evaluated.</exception>
    public void Require(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        using var document = JsonDocument.ParseValue(ref reader);
        Require(document.RootElement);
    }

    /// <inheritdoc cref="Require(ReadOnlySpan{byte})"/>
    public void Require(JsonElement data)
    {
        if (JsonEvaluation.Run(schemas, schemas.Root, data) is { } problem)
            throw new InvalidDataException($"schema validation failed: {(problem.StartsWith('/') ? "" : "it")}{problem}");
    }
}
