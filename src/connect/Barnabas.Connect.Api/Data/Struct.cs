using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Barnabas.Connect.Data;

/// <summary>The field values of a struct. Not thread-safe while it is being populated.</summary>
public sealed class Struct : IEquatable<Struct>
{
    // Marks an optional field that has a default and was never set, to distinguish it from one that was set to null.
    private static readonly object Unset = new();

    // The struct of a union has one value but may have many fields, so its array is created only if needed.
    private readonly int _branch;
    private readonly object? _branchValue;
    private object?[]? _values;
    private bool _isShared;

    /// <summary>Creates a struct with all fields unset.</summary>
    /// <exception cref="DataException">The schema is not a struct schema.</exception>
    public Struct(Schema schema)
    {
        if (schema.Type != SchemaType.Struct)
            throw new DataException("Not a struct schema: " + schema);
        Schema = schema;
        _values = new object?[schema.Fields.Count];
        foreach (var field in schema.OptionalFieldsWithDefault)
            _values[field.Index] = Unset;
    }

    /// <summary>Takes ownership of values that are known to match the schema's fields.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Struct(Schema schema, object?[] values) => (Schema, _values) = (schema, values);

    /// <summary>Creates the struct of a union, whose value is known to match its field.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Struct(Schema schema, int branch, object? value) => (Schema, _branch, _branchValue) = (schema, branch, value);

    /// <summary>The struct's schema.</summary>
    public Schema Schema { get; }

    /// <summary>An identity that is the same for all unchanged results of <see cref="Share"/>; null for other structs.</summary>
    internal object? SharedValues => _isShared ? _values : null;

    /// <summary>Gets a field's value, or its default if the field is unset. An optional field that was set to null stays null.</summary>
    /// <exception cref="DataException">There is no such field.</exception>
    public object? Get(string name) => Get(Lookup(name));

    /// <summary>Gets a field's value, or its default if the field is unset. An optional field that was set to null stays null.</summary>
    public object? Get(Field field) =>
        Stored(field.Index) is var value && (value == Unset || (value is null && !field.Schema.IsOptional)) ? field.Schema.DefaultValue : value;

    /// <summary>Gets a field's value under the setting <c>replace.null.with.default</c>.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public object? Get(Field field, bool replacesNull) => replacesNull ? At(field.Index) ?? field.Schema.DefaultValue : Get(field);

    /// <summary>Gets a field's value, or null if the field is unset.</summary>
    public object? GetWithoutDefault(Field field) => At(field.Index);

    /// <summary>Sets a field.</summary>
    /// <exception cref="DataException">The field does not exist, or the value does not match its schema.</exception>
    public Struct Put(string name, object? value) => Put(Lookup(name), value);

    /// <summary>Sets a field.</summary>
    /// <exception cref="DataException">The value does not match the field's schema.</exception>
    public Struct Put(Field field, object? value)
    {
        ConnectValues.Validate(field.Schema, value, field.Name);
        if (_isShared)
            (_values, _isShared) = ([.. _values!], false);
        (_values ??= ToArray())[field.Index] = value;
        return this;
    }

    /// <summary>Checks that each required field has a value.</summary>
    /// <exception cref="DataException">A required field has no value.</exception>
    public void Validate()
    {
        foreach (var field in Schema.RequiredFields)
        {
            if (At(field.Index) is null)
                throw new DataException(
                    $"Invalid value: null used for required field: \"{field.Name}\", schema type: {SchemaTypes.NameOf(field.Schema.Type).ToUpperInvariant()}"
                );
        }
    }

    /// <inheritdoc/>
    public bool Equals(Struct? other) =>
        other is not null && Schema.Equals(other.Schema) && ToArray().AsSpan().SequenceEqual(other.ToArray(), ConnectValueComparer.Instance);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as Struct);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Schema, Schema.Fields.Count == 0 ? 0 : ConnectValueComparer.Instance.GetHashCode(At(0)));

    /// <summary>Formats the struct like Kafka Connect, omitting unset fields: <c>Struct{id=1,name=a}</c>.</summary>
    public override string ToString()
    {
        var text = new StringBuilder("Struct{");
        var isFirst = true;
        foreach (var field in Schema.Fields)
        {
            if (At(field.Index) is not { } value)
                continue;
            if (!isFirst)
                text.Append(',');
            isFirst = false;
            text.Append(field.Name).Append('=').Append(Converters.ValueText.Of(value));
        }

        return text.Append('}').ToString();
    }

    /// <summary>Returns a copy-on-write copy, whose encoding a converter can reuse. The values must be immutable, such as strings and numbers.</summary>
    [Experimental(Experiments.ConnectorHooks)]
    public Struct Share()
    {
        (_values, _isShared) = (ToArray(), true);
        return new(Schema, _values) { _isShared = true };
    }

    private object? At(int index) => Stored(index) is var value && value != Unset ? value : null;

    private object? Stored(int index) =>
        _values is { } values ? values[index]
        : index == _branch ? _branchValue
        : null;

    private object?[] ToArray() => _values ?? [.. Schema.Fields.Select(field => At(field.Index))];

    private Field Lookup(string name) => Schema.Field(name) ?? throw new DataException(name + " is not a valid field name");
}
