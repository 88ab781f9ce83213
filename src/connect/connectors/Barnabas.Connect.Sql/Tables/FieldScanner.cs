using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Converters.AvroMapping;
using Barnabas.Connect.Data;
using Barnabas.Connect.PlainJson;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>Locates the top-level fields of JSON objects, without allocating for known names. Not thread-safe.</summary>
internal sealed class FieldScanner
{
    private const int MaxNameBytes = 1024;

    private readonly Dictionary<string, TopicField> _byName = new(StringComparer.Ordinal);
    private readonly List<TopicField> _fields = [];
    private readonly List<TopicField> _current = [];
    private readonly TopicField _start = new("");
    private long _object;
    private Schema? _schema;

    /// <summary>The fields of the counted objects.</summary>
    public IEnumerable<TopicField> Fields => _fields.Where(known => known.Occurs);

    /// <summary>Rises when a field has a value of a new kind.</summary>
    public int Version { get; private set; }

    /// <summary>Whether a field was ignored, because there are too many or its name is too long.</summary>
    public bool IsTruncated { get; private set; }

    /// <summary>The fields of the last object.</summary>
    public ReadOnlySpan<TopicField> Current => CollectionsMarshal.AsSpan(_current);

    public TopicField Add(string name)
    {
        if (!_byName.TryGetValue(name, out var known))
            _fields.Add(_byName[name] = known = new(name));
        return known;
    }

    public bool IsCurrent(TopicField field) => field.Object == _object;

    /// <summary>Returns false if the text, which must be valid UTF-8, is not one JSON object.</summary>
    public bool TryScan(ReadOnlySpan<byte> json)
    {
        if (TryScanAsBefore(json))
            return true;
        _object++;
        _current.Clear();
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
            return false;
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = ConverterLimits.MaxDepth });
        var previous = _start;
        try
        {
            reader.Read();
            while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
            {
                var field = previous.Next is { } next && reader.ValueTextEquals(next.Utf8Name) ? next : previous.Next = Find(ref reader);
                reader.Read();
                var (start, kind) = ((int)reader.TokenStartIndex, KindOf(ref reader));
                if (kind == JsonKind.Container)
                    reader.Skip();
                if (field is null)
                    continue;
                if (field.Object != _object)
                    _current.Add(field);
                (field.Object, field.Kind, field.Range, previous) = (_object, kind, start..(int)reader.BytesConsumed, field);
            }
            return !reader.Read();
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    /// <summary>Adds the last object and its schema, if any, to the fields' statistics.</summary>
    public void Count(Schema? schema)
    {
        foreach (var field in Current)
            Version += field.Count() ? 1 : 0;
        if (schema is not { Type: SchemaType.Struct } || ReferenceEquals(schema, _schema))
            return;
        _schema = schema;
        foreach (var field in schema.Fields)
            _byName.GetValueOrDefault(field.Name)?.AddSchema(field.Schema, isAnonymous: schema.Name is null or AvroSchemaWriter.DefaultName);
    }

    /// <summary>Classifies a JSON value.</summary>
    public static JsonKind KindOf(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        reader.Read();
        return KindOf(ref reader);
    }

    private static JsonKind KindOf(ref Utf8JsonReader reader) =>
        reader.TokenType switch
        {
            JsonTokenType.String => JsonScalars.KindOfText(reader.ValueSpan),
            JsonTokenType.Number when reader.ValueSpan.ContainsAny((byte)'.', (byte)'e', (byte)'E') => JsonKind.Fraction,
            JsonTokenType.Number => JsonScalars.KindOfInteger(reader.ValueSpan),
            JsonTokenType.True or JsonTokenType.False => JsonKind.Boolean,
            JsonTokenType.Null => JsonKind.Null,
            _ => JsonKind.Container,
        };

    // Most objects have the fields of the one before, with simple values. Any other needs the general reader, which takes about twice as long.
    private bool TryScanAsBefore(ReadOnlySpan<byte> json)
    {
        _object++;
        _current.Clear();
        if (json is not [(byte)'{', .., (byte)'}'])
            return false;
        var at = 1;
        for (var field = _start.Next; field is not null && field.Object != _object; field = field.Next)
        {
            at += json[at] == ' ' ? 1 : 0;
            if (!json[at..].StartsWith(field.Label))
                return false;
            at += field.Label.Length;
            at += json[at] == ' ' ? 1 : 0;
            var end = at + JsonScalars.Measure(json[at..], out var kind);
            if (end == at)
                return false;
            (field.Object, field.Kind, field.Range) = (_object, kind, at..end);
            _current.Add(field);
            at = end + 1;
            if (json[end] != ',')
                return at == json.Length;
        }
        return false;
    }

    private TopicField? Find(ref Utf8JsonReader reader)
    {
        if (reader.ValueSpan.Length <= MaxNameBytes)
        {
            Span<char> buffer = stackalloc char[reader.ValueSpan.Length];
            var name = buffer[..reader.CopyString(buffer)];
            if (_byName.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var known))
                return known;
            if (_fields.Count < SchemaInference.MaxColumns && !name.Contains('\0'))
                return Add(name.ToString());
        }
        IsTruncated = true;
        return null;
    }
}
