namespace Barnabas.Schemas.Json;

/// <summary>The path by which a traversal reached a subschema, and the innermost property on that path.</summary>
internal sealed class JsonLocation(JsonLocation? parent, string step, string? property)
{
    public static JsonLocation Root { get; } = new(null, "", null);

    public int Depth { get; } = parent is null ? 0 : parent.Depth + 1;

    public string Pointer
    {
        get
        {
            var steps = new Stack<string>();
            for (var at = this; at.Parent is not null; at = at.Parent)
                steps.Push(SchemaJson.Abbreviate(at.Step).Replace("~", "~0", StringComparison.Ordinal).Replace("/", "~1", StringComparison.Ordinal));
            return SchemaRegistry.SchemaRegistryException.Quote($"#/{string.Join('/', steps)}");
        }
    }

    /// <summary>The subject of a sentence about this location.</summary>
    public string Subject => property is null ? "The value" : $"The property '{SchemaJson.Abbreviate(property)}'";

    private JsonLocation? Parent => parent;

    private string Step => step;

    public JsonLocation Enter(string key) => new(this, key, property);

    public JsonLocation EnterProperty(string keyword, string name) => new(Enter(keyword), name, name);
}

/// <summary>An incompatibility whose text is built on demand, because it is discarded if another alternative matches.</summary>
internal sealed record JsonProblem(string Rule, JsonLocation At, FormattableString Predicate)
{
    public Incompatibility ToIncompatibility() => new(Rule, At.Pointer, $"{At.Subject} {Predicate}.");
}
