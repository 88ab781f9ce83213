using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Cdc.Events;

/// <summary>
/// Converts the rows of one table definition to keys and values. A row has an element for each column of the definition. Not thread-safe.
/// </summary>
internal sealed class TableSchema
{
    private const string FailureKey = "event.converting.failure.handling.mode";

    private readonly SchemaVariants _variants = new();
    private readonly CdcConfig _config;
    private readonly CaptureStatus _status;
    private readonly TableColumn[] _columns;
    private readonly int[] _key;
    private readonly bool _hasOwnKey;
    private readonly int[] _value;
    private readonly bool[] _isNeeded;
    private readonly ColumnRule?[] _rules;

    public TableSchema(TableDefinition definition, CdcConfig config, CaptureStatus status)
    {
        (Definition, _config, _status, _columns) = (definition, config, status, [.. definition.Columns]);
        (IsCaptured, IsSignalTable) = (config.IsCaptured(Name), config.IsSignalTable(Name));
        Topic = config.Topics.Of(Name);
        _key = config.KeyOf(definition);
        _hasOwnKey = _key == definition.Key;
        foreach (var index in _key)
            _columns[index] = _columns[index].Type.KeyType is { } type ? _columns[index] with { Type = type } : _columns[index];
        var tables = ColumnRules.TablesOf(definition);
        var names = Array.ConvertAll(_columns, column => Array.ConvertAll(tables, table => $"{table}.{column.Name}"));
        _value = [.. Enumerable.Range(0, _columns.Length).Where(index => config.Columns.Accepts(names[index]) && !_columns[index].Type.IsOmitted)];
        _isNeeded = [.. _columns.Select((_, index) => IsSignalTable || _value.Contains(index) || _key.Contains(index) || definition.Key.Contains(index))];
        _rules = [.. _columns.Zip(names, FindRule)];
        foreach (var index in _key.Union(_value).Where(index => IsCaptured && config.ColumnRules.Find(names[index]) is { IsMask: true }))
            RequireMasked(index);
        Build();
    }

    public TableDefinition Definition { get; }

    public TableName Name => Definition.Name;

    public bool IsCaptured { get; }

    public bool IsSignalTable { get; }

    public string Topic { get; }

    /// <summary>The positions of the columns of the record key.</summary>
    public IReadOnlyList<int> KeyColumns => _key;

    /// <summary>Whether two rows can have the same record key until their transaction ends.</summary>
    public bool IsKeyDeferrable => _hasOwnKey && Definition.IsKeyDeferrable;

    /// <summary>The key schema, or null if the table has no key.</summary>
    public Schema? KeySchema { get; private set; }

    public Schema ValueSchema { get; private set; } = null!;

    public Schema EnvelopeSchema { get; private set; } = null!;

    /// <summary>Whether events or keys use a column. The others need not be read.</summary>
    public bool IsNeeded(int column) => _isNeeded[column];

    /// <summary>Replaces the raw values of a row with their Connect values.</summary>
    /// <exception cref="DataException">A value cannot be represented, and the configuration does not allow a null.</exception>
    public object?[] Convert(object?[] row)
    {
        for (var i = 0; i < row.Length; i++)
        {
            if (!_isNeeded[i])
                row[i] = null;
            else if ((row[i] = row[i] is null or MissingValue ? row[i] : Convert(i, row[i]!)) is null && !_columns[i].IsOptional)
                MakeOptional(i);
        }
        return row;
    }

    /// <summary>Converts one raw value, which is not null. The result is an <see cref="OtherValue"/> if it needs another type than its field's.</summary>
    public object? Convert(int column, object raw)
    {
        object? value;
        try
        {
            value = _columns[column].Type.Convert(raw);
        }
        catch (Exception error) when (IsUnrepresentable(error))
        {
            return Substitute(_columns[column], raw is string text ? OtherValue.Text(text) : null, error);
        }
        return value is OtherValue other ? Substitute(_columns[column], other, null) : value;
    }

    /// <summary>Returns null if the table has no key, the log lacks it, or a unique key has a null. Any other result could be the key of another row.</summary>
    public Struct? Key(object?[] row)
    {
        foreach (var index in _key)
            if (row[index] == MissingValue.NotLogged || (row[index] is null && _hasOwnKey))
                return null;
        return KeySchema is null ? null : Select(KeySchema, _key, row, appliesRules: false);
    }

    public Struct Value(object?[] row) => Select(ValueSchema, _value, row, appliesRules: true);

    /// <summary>Creates an event from the values of its fields, the first two of which are results of <see cref="Value"/> or null.</summary>
    public Struct Envelope(object?[] values) =>
        IsUsual(values[0]) && IsUsual(values[1]) ? new(EnvelopeSchema, values) : _variants.Create(EnvelopeSchema, values, isKey: false);

    /// <summary>Whether an update has changed the record key. False if the log lacks the old key.</summary>
    public bool ChangesKey(object?[] before, object?[] after) =>
        !Array.Exists(_key, index => before[index] is MissingValue || after[index] is MissingValue) && Differ(_key, before, after);

    public bool ChangesValue(object?[] before, object?[] after) => Differ(_value, before, after);

    /// <summary>Returns the marker for a column of a new row that cannot be read. Its field becomes optional, so that no value is made up for it.</summary>
    public MissingValue MarkUnavailable(int column)
    {
        if (!_columns[column].IsOptional)
            MakeOptional(column);
        return MissingValue.NotLogged;
    }

    /// <summary>Adds a header for each field of a new row that could not be read.</summary>
    public ConnectHeaders DescribeUnavailable(object?[] row, ConnectHeaders headers)
    {
        for (var i = 0; i < _value.Length; i++)
            if (row[_value[i]] == MissingValue.NotLogged)
                headers = UnchangedValue.MarkUnavailable(headers, ValueSchema.Fields[i].Name);
        return headers;
    }

    /// <summary>Returns the value that marks an unchanged TOAST column, or null if its type cannot represent one.</summary>
    public object? PlaceholderFor(int column)
    {
        var (schema, bytes, text) = (_columns[column].Type.Schema, _config.Placeholder.Bytes, _config.Placeholder.Text);
        return (schema.Type, schema.ValueSchema) switch
        {
            (SchemaType.Array, { Type: SchemaType.Int32, Name: null }) => bytes.Select(element => (object?)(int)element).ToList(),
            (SchemaType.Array, { Type: SchemaType.Int64, Name: null }) => bytes.Select(element => (object?)(long)element).ToList(),
            (SchemaType.Array, { } element) => Single(element) is { } single ? new List<object?> { single } : null,
            (SchemaType.Map, _) => new Dictionary<object, object?> { [text] = text },
            _ => Single(schema),
        };

        object? Single(Schema type) =>
            type.Type == SchemaType.String ? text
            : type is { Type: SchemaType.Bytes, Name: null } ? bytes
            : null;
    }

    private static bool IsUnrepresentable(Exception error) => error is FormatException or OverflowException or ArgumentException or DataException;

    private static bool Differ(int[] columns, object?[] before, object?[] after)
    {
        foreach (var index in columns)
            if (!ConnectValueComparer.Instance.Equals(before[index], after[index]))
                return true;
        return false;
    }

    private bool IsUsual(object? row) => row is null || ReferenceEquals(((Struct)row).Schema, ValueSchema);

    // A registry would reject the second type of a field, whichever value came first.
    private object? Substitute(TableColumn column, OtherValue? other, Exception? error)
    {
        var mode = _config.Choice(FailureKey);
        if (mode == "fail" && other is not null && !_config.RegistersSchemas)
            return other;
        var problem = $"The column {Name}.{column.Name} has a value that its field's type cannot hold.";
        var wider = column.Type.WiderSetting is { } setting ? $" To keep such values, set {setting}." : "";
        if (mode == "fail")
        {
            var message = $"{problem}{wider} To replace them, set {FailureKey}=warn.";
            throw error is null ? new DataException(message) : new DataException(message, error);
        }
        if (mode == "warn")
            _status.Warn($"{problem} Events contain {(other?.Nearest is null ? "null" : "1970-01-01")} instead.{wider}", key: $"{Name}.{column.Name}");
        return other?.Nearest;
    }

    private Struct Select(Schema schema, int[] columns, object?[] row, bool appliesRules)
    {
        var (values, isUsual) = (new object?[columns.Length], true);
        for (var i = 0; i < values.Length; i++)
        {
            var (index, field) = (columns[i], schema.Fields[i].Schema);
            var value = row[index];
            if (value == MissingValue.Unchanged && PlaceholderFor(index) is { } placeholder)
            {
                values[i] = placeholder;
                continue;
            }
            if (value is MissingValue)
                value = field.IsOptional ? null : field.DefaultValue ?? _columns[index].Type.Convert(_columns[index].Type.Zero);
            if (value is OtherValue)
                isUsual = false;
            else if (appliesRules && _rules[index] is { } rule)
                value = rule.Apply(value, _columns[index].Length);
            values[i] = value is Struct nested && !nested.Schema.Equals(field) ? new Struct(field, [.. field.Fields.Select(nested.GetWithoutDefault)]) : value;
        }
        return isUsual ? new Struct(schema, values) : _variants.Create(schema, values, isKey: !appliesRules);
    }

    // The catalog can be newer than the row, and some values of a NOT NULL column have no equivalent.
    private void MakeOptional(int column)
    {
        _columns[column] = _columns[column] with { IsOptional = true, Default = null };
        Build();
    }

    private void RequireMasked(int index)
    {
        var problem =
            _key.Contains(index) ? "record keys are not masked. Choose other key columns with message.key.columns"
            : _rules[index] is null ? $"its type is {_columns[index].TypeName}, and only text can be masked. Add it to column.exclude.list"
            : null;
        if (problem is not null)
            throw new ConnectException($"The masked column {Name}.{_columns[index].Name} would be published, because {problem}, or remove it from the mask.");
    }

    private ColumnRule? FindRule(TableColumn column, string[] names)
    {
        if (_config.ColumnRules.Find(names) is not { } rule)
            return null;
        var isText = column.Type.Schema is { Type: SchemaType.String, Name: null or "io.debezium.data.Enum" or "io.debezium.data.EnumSet" };
        if (!rule.IsMask)
            return column.Type.Schema is { Type: SchemaType.String } or { Type: SchemaType.Bytes, Name: null } && !FitsLimit(column, rule) ? rule : null;
        return isText ? rule : null;

        static bool FitsLimit(TableColumn column, ColumnRule rule) => column.Length <= int.Parse(rule.Parameter.Value, CultureInfo.InvariantCulture);
    }

    private void Build()
    {
        KeySchema = _key.Length == 0 ? null : WithFields(Named("Key"), _key, isValue: false);
        ValueSchema = WithFields(Named("Value").Optional(), _value, isValue: true);
        EnvelopeSchema = Named("Envelope")
            .OfVersion(2)
            .Field("before", ValueSchema)
            .Field("after", ValueSchema)
            .Field("source", _config.Kind.SourceSchema)
            .Field("transaction", EventSchemas.Transaction)
            .Field("op", Schema.String)
            .Field("ts_ms", Schema.OptionalInt64)
            .Field("ts_us", Schema.OptionalInt64)
            .Field("ts_ns", Schema.OptionalInt64)
            .Build();

        SchemaBuilder Named(string suffix) =>
            SchemaBuilder.Struct().Named(AvroNames.Adjust($"{Topic}.{suffix}", _config.Choice("schema.name.adjustment.mode"), isField: false));
    }

    private Schema WithFields(SchemaBuilder builder, int[] columns, bool isValue)
    {
        foreach (var index in columns)
        {
            var column = _columns[index];
            var field = SchemaBuilder.Copy(column.Type.Schema).Optional(column.IsOptional).Default(DefaultOf(column));
            if (isValue && _rules[index] is { Parameter: var (name, value) })
                field.Parameter(name, value);
            if (isValue && (_config.TypedColumns.Matches($"{Name}.{column.Name}") || _config.TypedTypes.Matches($"{Name}.{column.TypeName}")))
                AddSourceType(field, column);
            builder.Field(AvroNames.Adjust(column.Name, _config.Choice("field.name.adjustment.mode"), isField: true), field.Build());
        }
        return builder.Build();
    }

    private static object? DefaultOf(TableColumn column)
    {
        try
        {
            var value = column.Default is null || column.Type.Schema.Type == SchemaType.Struct ? null : column.Type.Convert(column.Default);
            return value is OtherValue other ? other.Nearest : value;
        }
        catch (Exception error) when (IsUnrepresentable(error))
        {
            // The default is an expression. Each event still has the value that it produced.
            return null;
        }
    }

    private static void AddSourceType(SchemaBuilder field, TableColumn column)
    {
        const string Prefix = "__debezium.source.column.";
        field.Parameter(Prefix + "type", column.TypeName.ToUpperInvariant());
        if (column.Length is { } length)
            field.Parameter(Prefix + "length", length.ToString(CultureInfo.InvariantCulture));
        if (column.Scale is { } scale)
            field.Parameter(Prefix + "scale", scale.ToString(CultureInfo.InvariantCulture));
        field.Parameter(Prefix + "name", column.Name);
    }
}
