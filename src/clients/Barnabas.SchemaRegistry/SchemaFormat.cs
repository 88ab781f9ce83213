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
    /// <param name="registered">The registry's schema to write with: the latest version, or see <see cref="NeedsRegisteredSchema"/>. Otherwise null.</param>
    /// <param name="registry">Resolves the references of <paramref name="registered"/>.</param>
    public abstract Task<RecordWriter<T>> OpenAsync(object schema, SchemaDefinition? registered, SchemaRegistryClient registry);
}

/// <summary>Writes the records of one schema.</summary>
/// <param name="Prefix">The bytes between the schema id and the payload.</param>
/// <param name="Data">Writes the data.</param>
internal sealed record RecordWriter<T>(byte[] Prefix, ISerializer<T> Data);
