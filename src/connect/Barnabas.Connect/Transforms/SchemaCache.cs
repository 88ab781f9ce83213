using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Transforms;

/// <summary>A bounded cache of transformed schemas, keyed by the input schema. Not thread-safe.</summary>
internal sealed class SchemaCache
{
    private const int Limit = 16;

    private readonly Dictionary<Schema, Schema> _known = [];

    public Schema Get(Schema schema, Func<Schema, Schema> make)
    {
        if (_known.TryGetValue(schema, out var made))
            return made;
        if (_known.Count >= Limit)
            _known.Clear();
        return _known[schema] = make(schema);
    }
}
