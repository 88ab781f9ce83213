using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>
/// Serializes records in the Confluent wire format, preserving null. Only the first record of each topic blocks the producing thread for a registry request;
/// call <see cref="PrepareAsync"/> first to avoid that.
/// </summary>
/// <typeparam name="T">The type of the records.</typeparam>
public sealed class SchemaSerializer<T> : ISerializer<T>
{
    private readonly ConcurrentDictionary<Target, RecordWriter<T>> _writers = new();
    private readonly SchemaRegistryClient _registry;
    private readonly SchemaSerializerOptions _options;
    private readonly SchemaFormat<T> _format;

    internal SchemaSerializer(SchemaRegistryClient registry, SchemaSerializerOptions? options, SchemaFormat<T> format)
    {
        ArgumentNullException.ThrowIfNull(registry);
        (_registry, _options, _format) = (registry, options ?? new(), format);
    }

    /// <inheritdoc/>
    /// <exception cref="SchemaRegistryException">The registry rejected the schema or did not respond.</exception>
    public bool Serialize(T data, IBufferWriter<byte> output, SerializationContext context)
    {
        ArgumentNullException.ThrowIfNull(output);
        if (data is null)
            return false;
        var target = new Target(context, _format.SchemaOf(data));
        if (!_writers.TryGetValue(target, out var writer))
            writer = WaitFor(target);
        output.Write(writer.Prefix);
        try
        {
            return writer.Data.Serialize(data, output, context);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The format libraries throw arbitrary exception types.
            throw new SerializationException($"The {WireFormat.DescribeData(context)} cannot be written: {Framed.Reason(e)}", e);
        }
    }

    /// <summary>Registers or looks up the schema in advance, so that the topic's first record does not block.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isKey">Whether this serializer writes the keys.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="SchemaRegistryException">The registry rejected the schema or did not respond.</exception>
    /// <exception cref="InvalidOperationException">The serializer has no fixed schema, because each record carries its own.</exception>
    public Task PrepareAsync(string topic, bool isKey = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(topic);
        var schema = _format.Schema
            ?? throw new InvalidOperationException(
                $"Each {typeof(T).Name} carries its own schema. To use PrepareAsync, pass a schema when you create the serializer."
            );
        return DetachedTask.Start(() => OpenAsync(new(new(topic, isKey), schema))).WaitAsync(cancellationToken);
    }

    private RecordWriter<T> WaitFor(Target target) => DetachedTask.Wait(() => OpenAsync(target));

    private async Task<RecordWriter<T>> OpenAsync(Target target)
    {
        var subject = _options.SubjectOf(target.Context, () => _format.NameOf(target.Schema));
        int id;
        SchemaDefinition? registered = null;
        if (_options.UseLatestVersion)
        {
            (_, _, id, registered) = await _registry.GetLatestAsync(subject);
            if (registered.Type != _format.Type)
                throw new SerializationException($"The latest schema of subject {subject} is {registered.Type}, but this serializer writes {_format.Type}.");
            // A field that requires encryption must not be written in plaintext.
            if (registered.HasRules && !_options.IgnoreDataRules)
                throw new SerializationException($"The latest schema of subject {subject} has data rules, which this serializer does not support.");
        }
        else
        {
            var schema = await _format.DefineAsync(target.Schema, PlaceAsync);
            (id, var hasRules) = await RegisterOrFindAsync(subject, schema);
            if (hasRules && !_options.IgnoreDataRules)
                throw new SerializationException($"Schema {id} of subject {subject} has data rules, which this serializer does not support.");
            if (_format.NeedsRegisteredSchema)
                registered = await _registry.GetSchemaAsync(subject, id);
        }
        var writer = await Framed.UseAsync(() => _format.OpenAsync(target.Schema, registered, _registry), $"Schema {id}");
        writer = writer with { Prefix = [.. WireFormat.CreateHeader(id), .. writer.Prefix] };
        if (_writers.Count >= _registry.Options.MaxCachedSchemas)
            _writers.Clear();
        _writers[target] = writer;
        return writer;
    }

    private async Task<(int Id, bool HasRules)> RegisterOrFindAsync(string subject, SchemaDefinition schema)
    {
        if (_options.AutoRegisterSchemas)
            return await _registry.RegisterCoreAsync(subject, schema, _options.NormalizeSchemas, CancellationToken.None);
        var found = await _registry.FindAsync(subject, schema, _options.NormalizeSchemas);
        return (found.Id, found.Schema.HasRules);
    }

    private async Task<RegisteredSchema> PlaceAsync(string subject, SchemaDefinition schema)
    {
        if (_options.AutoRegisterSchemas)
            await _registry.RegisterAsync(subject, schema, _options.NormalizeSchemas);
        return await _registry.FindAsync(subject, schema, _options.NormalizeSchemas);
    }

    // Compare schemas by reference. Avro's structural equality is too slow to run per record.
    private readonly struct Target(SerializationContext context, object schema) : IEquatable<Target>
    {
        public SerializationContext Context => context;

        public object Schema => schema;

        public bool Equals(Target other) => ReferenceEquals(Schema, other.Schema) && Context == other.Context;

        public override bool Equals(object? obj) => obj is Target other && Equals(other);

        public override int GetHashCode() => HashCode.Combine(Context, RuntimeHelpers.GetHashCode(Schema));
    }
}
