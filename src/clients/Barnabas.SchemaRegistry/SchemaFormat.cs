using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.SchemaRegistry;

/// <summary>The format-specific part of a serializer. Schemas are passed as objects of the format's library.</summary>
/// <typeparam name="T">The type of the records.</typeparam>
internal abstract class SchemaFormat<T>
{
    public abstract SchemaType Type { get; }

    /// <summary>The schema of all records, or null if each record carries its own.</summary>
    public abstract object? Schema { get; }

    /// <summary>Whether <see cref="OpenAsync"/> needs the records' own schema in the form that the registry returns.</summary>
    public virtual bool NeedsRegisteredSchema => false;

    /// <summary>The schema that earlier versions generated for the same type, or null if it is the same.</summary>
    public virtual SchemaDefinition? FormerSchema => null;

    /// <summary>Returns a serializer that needs no registry. It captures a record while its schema is fetched; see <see cref="RecordWriter{T}"/>.</summary>
    public abstract ISerializer<T> CapturerOf(object schema);

    /// <summary>Returns the schema of a record. If possible, records with the same schema yield the same schema object.</summary>
    public virtual object SchemaOf(T data) => Schema!;

    /// <summary>Returns the fully qualified name used by the record name strategies.</summary>
    public abstract string NameOf(object schema);

    /// <summary>Converts a schema to the registry's representation.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="place">Registers or looks up a referenced schema under a subject.</param>
    public abstract Task<SchemaDefinition> DefineAsync(object schema, Func<string, SchemaDefinition, Task<RegisteredSchema>> place);

    /// <summary>Creates the writer for a schema.</summary>
    /// <param name="schema">The records' schema.</param>
    /// <param name="registered">The schema to write with, if any: the latest version, the former schema, or see <see cref="NeedsRegisteredSchema"/>.</param>
    /// <param name="registry">Resolves the references of <paramref name="registered"/>.</param>
    public abstract Task<RecordWriter<T>> OpenAsync(object schema, SchemaDefinition? registered, SchemaRegistryClient registry);
}

/// <summary>Writes the records of one schema.</summary>
/// <param name="Prefix">The bytes between the schema id and the payload.</param>
/// <param name="Data">Writes the data.</param>
/// <param name="Convert">Writes a captured record as <paramref name="Data"/> would have. Null if the bytes are the same.</param>
internal sealed record RecordWriter<T>(byte[] Prefix, ISerializer<T> Data, Action<ReadOnlySpan<byte>, IBufferWriter<byte>>? Convert = null);
