using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Elasticsearch.Documents;

/// <summary>
/// Compares the numbers of schemaless documents with a mapping, and chooses the types of new fields. The server would map a field as <c>long</c> after a
/// whole first value, and then index 0.75 as 0. It allocates only for fields that the mapping lacks. No I/O; not thread-safe.
/// </summary>
internal sealed class NumberScan(MappedField root)
{
    private const int MaxNameLength = 256;

    // Elasticsearch maps an array of this many fractions as a vector.
    private const int MinVectorLength = 128;

    private readonly char[] _name = new char[MaxNameLength];
    private readonly Dictionary<string, Kind> _kinds = [];

    private enum Kind
    {
        // The server's choice is right: the first value is not a number, or is a vector.
        Other,
        SmallInteger,
        Fraction,
        LargeInteger,
        BeyondLong,
    }

    /// <summary>The paths of the last document's numbers that the mapping lacks.</summary>
    public HashSet<string> Unmapped { get; } = [];

    /// <summary>The path of an integer of the last document that a field of the sink's choice would round, or null.</summary>
    public string? Rounded { get; private set; }

    /// <summary>The path of a fraction of the last document that an integer field of another's choice would truncate, or null.</summary>
    public string? Truncated { get; private set; }

    /// <summary>Sets the properties for a document.</summary>
    /// <param name="source">The document.</param>
    /// <param name="learns">Whether its values count towards the types of <see cref="MappingOf"/>.</param>
    public void Scan(byte[] source, bool learns)
    {
        Unmapped.Clear();
        (Rounded, Truncated) = (null, null);
        var reader = new Utf8JsonReader(source, new JsonReaderOptions { MaxDepth = PendingDocument.ParseOptions.MaxDepth });
        reader.Read();
        Visit(ref reader, root, newPath: null, learns);
    }

    /// <summary>Returns the mapping for those of some new fields that are numbers, according to the documents that were learned; null if none is.</summary>
    public JsonObject? MappingOf(IEnumerable<string> paths)
    {
        var mapping = new JsonObject();
        foreach (var path in paths.Where(path => _kinds.GetValueOrDefault(path) != Kind.Other))
        {
            var (node, existing) = (mapping, (MappedField?)root);
            foreach (var name in path.Split('.'))
            {
                node = ((node["properties"] ??= new JsonObject())[name] ??= new JsonObject()).AsObject();
                if ((existing = existing?.Find(name)) is { Type: "nested" })
                    node["type"] = "nested";
            }

            node["type"] = _kinds[path] switch
            {
                Kind.LargeInteger => "long",
                Kind.BeyondLong => "keyword",
                _ => "double",
            };

            // The server then rejects a fraction instead of truncating it.
            if (_kinds[path] == Kind.LargeInteger)
                node["coerce"] = false;
            node["meta"] = new JsonObject { [MappedField.InferredKey] = "barnabas" };
        }

        return mapping.Count > 0 ? mapping : null;
    }

    private static Kind KindOf(in Utf8JsonReader reader) =>
        reader.TokenType != JsonTokenType.Number ? Kind.Other
        : reader.ValueSpan.ContainsAny(".eE"u8) ? Kind.Fraction
        : !reader.TryGetInt64(out var number) ? Kind.BeyondLong
        : number is >= -InferredTypes.MaxExactDouble and <= InferredTypes.MaxExactDouble ? Kind.SmallInteger
        : Kind.LargeInteger;

    // The reader is a copy, so the caller's does not advance.
    private static bool IsVector(Utf8JsonReader reader)
    {
        var length = 0;
        while (reader.Read() && KindOf(reader) == Kind.Fraction)
            length++;
        return length >= MinVectorLength && reader.TokenType == JsonTokenType.EndArray;
    }

    // With a new path, the field is the value's closest mapped ancestor.
    private void Visit(ref Utf8JsonReader reader, MappedField field, string? newPath, bool learns)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartArray when newPath is not null && IsVector(reader):
                reader.Skip();
                break;
            case JsonTokenType.StartArray:
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    Visit(ref reader, field, newPath, learns);
                break;
            case JsonTokenType.StartObject:
                if (newPath is not null && learns)
                    Learn(newPath, Kind.Other);
                while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
                    VisitProperty(ref reader, field, newPath, learns);
                break;
            case not JsonTokenType.Null when newPath is not null:
                if (reader.TokenType == JsonTokenType.Number)
                    Unmapped.Add(newPath);
                if (learns)
                    Learn(newPath, KindOf(reader));
                break;
            case JsonTokenType.Number:
                Check(reader, field);
                break;
        }
    }

    private void VisitProperty(ref Utf8JsonReader reader, MappedField field, string? newPath, bool learns)
    {
        var name = reader.ValueSpan.Length <= MaxNameLength ? _name.AsSpan(0, reader.CopyString(_name)) : reader.GetString().AsSpan();
        reader.Read();

        // The server stores a dotted name as nested objects.
        foreach (var part in name.Split('.'))
        {
            if (newPath is not null)
            {
                newPath = $"{newPath}.{name[part]}";
            }
            else if (field.Find(name[part]) is { } known)
            {
                field = known;
            }
            else if (field.MapsByValue)
            {
                newPath = field.PathOf(name[part]);
            }
            else
            {
                reader.Skip();
                return;
            }
        }

        Visit(ref reader, field, newPath, learns);
    }

    private void Check(in Utf8JsonReader reader, MappedField field)
    {
        if (field is { IsInferred: true, Type: "double" } && KindOf(reader) is Kind.LargeInteger or Kind.BeyondLong)
            Rounded = field.Path;
        else if (field is { IsInferred: false, Type: "long" } && KindOf(reader) == Kind.Fraction && !double.IsInteger(reader.GetDouble()))
            Truncated = field.Path;
    }

    // A small integer fits every type, so a later value decides.
    private void Learn(string path, Kind kind)
    {
        if (!_kinds.TryGetValue(path, out var first) || (first, kind) is (Kind.SmallInteger, not Kind.Other) or (Kind.LargeInteger, Kind.BeyondLong))
            _kinds[path] = kind;
    }
}
