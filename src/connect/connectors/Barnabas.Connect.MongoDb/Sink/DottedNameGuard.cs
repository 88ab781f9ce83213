using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Sink;

/// <summary>
/// Rejects an update event whose field paths are ambiguous. Without <c>disambiguatedPaths</c>, <c>a.b</c> is either a nested field or a field whose name
/// contains a dot, and an update always assumes a nested field. Only the target document can show whether a field with the dotted name exists.
/// </summary>
internal static class DottedNameGuard
{
    public const string Reason =
        "The update names a field whose name contains a dot, and has no fullDocument. "
        + "The source needs change.stream.full.document=updateLookup; if the document was deleted before the lookup, the record can be skipped";

    // Bounds the size of the filter.
    private const int MaxPaths = 100;
    private const int MaxComponents = 8;

    /// <summary>
    /// Returns a filter that fails with <see cref="Reason"/> if the matched document has a field whose dotted name spans several components of an updated path.
    /// </summary>
    public static BsonDocument AddTo(BsonDocument filter, IEnumerable<string> paths)
    {
        var candidates = paths.Where(path => path.Contains('.', StringComparison.Ordinal)).Take(MaxPaths).SelectMany(Candidates).Distinct();
        var checks = new BsonArray(candidates.GroupBy(field => field.Parent, field => field.Name).Select(names => HasAny(names.Key, names)));
        if (checks.Count == 0)
            return filter;

        // A bulk write does not report which of its filters matched nothing. It does report a failed conversion, and quotes the text.
        return new BsonDocument(filter.Elements) { { "$expr", new BsonDocument("$toInt", Call("$cond", new BsonDocument("$or", checks), Reason, 1)) } };
    }

    private static IEnumerable<(BsonValue Parent, string Name)> Candidates(string path)
    {
        var parts = path.Split('.').Take(MaxComponents).ToArray();
        BsonValue parent = "$$ROOT";
        for (var start = 0; start < parts.Length - 1; start++)
        {
            for (var end = start + 2; end <= parts.Length; end++)
                yield return (parent, string.Join('.', parts[start..end]));
            parent = FieldOf(parent, parts[start]);
        }
    }

    // A field path can have neither an empty component nor one that starts with a dollar sign. Such names and $getField both need MongoDB 5.0.
    private static BsonValue FieldOf(BsonValue parent, string name) =>
        parent is BsonString path && name is not ("" or ['$', ..])
            ? $"{path.Value}.{name}"
            : new BsonDocument("$getField", new BsonDocument { { "field", new BsonDocument("$literal", name) }, { "input", ObjectOrEmpty(parent) } });

    private static BsonDocument ObjectOrEmpty(BsonValue value) =>
        new(
            "$let",
            new BsonDocument
            {
                { "vars", new BsonDocument("v", value) },
                { "in", Call("$cond", Call("$eq", new BsonDocument("$type", "$$v"), "object"), "$$v", new BsonDocument()) },
            }
        );

    private static BsonDocument HasAny(BsonValue parent, IEnumerable<string> names)
    {
        var fields = new BsonDocument("$objectToArray", ObjectOrEmpty(parent));
        var stored = new BsonDocument("$map", new BsonDocument { { "input", fields }, { "in", "$$this.k" } });
        return new("$size", Call("$setIntersection", stored, new BsonDocument("$literal", new BsonArray(names))));
    }

    private static BsonDocument Call(string name, params BsonValue[] arguments) => new(name, new BsonArray(arguments));
}
