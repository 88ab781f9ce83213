using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Json;

namespace Barnabas.Connect.Converters;

/// <summary>Caches the JSON-encoded field names of a bounded number of struct schemas. Not thread-safe.</summary>
internal sealed class FieldNames
{
    private const int MaxSchemas = 1000;

    private readonly Dictionary<Schema, Entry[]> _known = [];
    private Schema? _last;
    private Entry[] _lastNames = [];

    public Entry[] Of(Schema schema)
    {
        if (ReferenceEquals(schema, _last))
            return _lastNames;
        if (!_known.TryGetValue(schema, out var names))
        {
            if (_known.Count >= MaxSchemas)
                _known.Clear();
            _known[schema] = names = [.. schema.Fields.Select(field => new Entry(Encoding.UTF8.GetBytes(field.Name), Quote(field.Name), field))];
        }

        _last = schema;
        return _lastNames = names;
    }

    private static byte[] Quote(string name)
    {
        var json = new JsonText();
        json.Name(name);
        return json.Written.ToArray();
    }

    /// <summary>A field's name.</summary>
    /// <param name="Plain">The name in UTF-8.</param>
    /// <param name="Quoted">The quoted and escaped name, followed by a colon.</param>
    /// <param name="Field">The field.</param>
    internal readonly record struct Entry(byte[] Plain, byte[] Quoted, Field Field)
    {
        /// <summary>The field's type, or null for a logical type whose values are converted.</summary>
        public SchemaType? PlainType { get; } = LogicalTypes.IsLogical(Field.Schema) ? null : Field.Schema.Type;
    }
}
