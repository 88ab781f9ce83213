using Barnabas.Connect.Data;

namespace Barnabas.Connect.Storage.Schemas;

/// <summary>Keeps a result for each recent instance of a schema, because a topic's schemas can alternate from record to record. Not thread-safe.</summary>
internal sealed class SchemaCache<T>
    where T : class
{
    private const int MaxSchemas = 100;

    private readonly Dictionary<Schema, T> _results = new(ReferenceEqualityComparer.Instance);

    public T? Find(Schema schema) => _results.GetValueOrDefault(schema);

    public T Add(Schema schema, T result)
    {
        if (_results.Count >= MaxSchemas)
            _results.Clear();
        return _results[schema] = result;
    }
}
