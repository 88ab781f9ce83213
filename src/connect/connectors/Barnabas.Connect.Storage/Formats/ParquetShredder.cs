using Barnabas.Connect.Storage.Schemas;
using Parquet;
using Parquet.Schema;
using ConnectSchema = Barnabas.Connect.Data.Schema;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>Splits rows into Parquet columns with definition and repetition levels. Not thread-safe.</summary>
internal sealed class ParquetShredder
{
    private readonly List<ParquetColumn> _columns = [];
    private readonly Node[] _fields;

    public ParquetShredder(ConnectSchema schema)
    {
        Source = schema;
        _fields = BuildFields(schema, 0);
        Schema = new ParquetSchema(_fields.Select(node => node.Field).ToArray());
    }

    public ConnectSchema Source { get; }

    public ParquetSchema Schema { get; }

    /// <summary>The number of buffered values in all columns, including nulls.</summary>
    public int CellCount { get; private set; }

    public void AddRow(ref RowReader reader) => AddFields(_fields, ref reader, 0, 0);

    /// <summary>Writes and removes the rows that were added.</summary>
    public async Task WriteRowGroupAsync(ParquetWriter writer, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var group = writer.CreateRowGroup();
        foreach (var column in _columns)
            await column.WriteAsync(group, cancellationToken);
        group.CompleteValidate();
        CellCount = 0;
    }

    private void AddFields(Node[] fields, ref RowReader reader, int definition, int repetition)
    {
        var count = reader.ReadLong();
        for (var i = 0; i < fields.Length; i++)
        {
            if (i < count)
                Add(fields[i], ref reader, definition, repetition);
            else
                AddNull(fields[i], definition, repetition);
        }
    }

    // Parquet.Net declares every struct, list and map as optional, so each adds a definition level even if Connect's schema requires it.
    private void Add(Node node, ref RowReader reader, int definition, int repetition)
    {
        if (node.IsOptional && !reader.ReadFlag())
        {
            AddNull(node, definition, repetition);
        }
        else if (node.Column is { } column)
        {
            column.AddLevels(node.IsOptional ? definition + 1 : definition, repetition);
            column.AddValue(ref reader);
            CellCount++;
        }
        else if (node.Field is StructField)
        {
            AddFields(node.Children, ref reader, definition + 1, repetition);
        }
        else
        {
            var count = reader.ReadLong();
            if (count == 0)
                AddNull(node, definition + 1, repetition);
            for (var i = 0; i < count; i++)
            {
                foreach (var child in node.Children)
                    Add(child, ref reader, definition + 2, i == 0 ? repetition : node.Repetition + 1);
            }
        }
    }

    private void AddNull(Node node, int definition, int repetition)
    {
        node.Column?.AddLevels(definition, repetition);
        if (node.Column is not null)
            CellCount++;
        foreach (var child in node.Children)
            AddNull(child, definition, repetition);
    }

    // A Parquet group needs a column. The placeholder is always null, and its definition level records whether the struct is present.
    private Node[] BuildFields(ConnectSchema schema, int repetition) =>
        schema.Fields.Count == 0
            ? [Build("_empty", ConnectSchema.OptionalBoolean, isOptional: true, repetition)]
            : [.. schema.Fields.Select(field => Build(field.Name, field.Schema, field.Schema.IsOptional, repetition))];

    private Node Build(string name, ConnectSchema schema, bool isOptional, int repetition)
    {
        switch (schema.Kind())
        {
            case ColumnKind.Struct:
                var fields = BuildFields(schema, repetition);
                return new Node(new StructField(name, [.. fields.Select(node => node.Field)]), isOptional, repetition, fields, null);
            case ColumnKind.Array:
                var element = Build("element", schema.ValueSchema!, schema.ValueSchema!.IsOptional, repetition + 1);
                return new Node(new ListField(name, element.Field), isOptional, repetition, [element], null);
            case ColumnKind.Map:
                var key = Build("key", schema.KeySchema!, isOptional: false, repetition + 1);
                var value = Build("value", schema.ValueSchema!, schema.ValueSchema!.IsOptional, repetition + 1);
                return new Node(new MapField(name, key.Field, value.Field), isOptional, repetition, [key, value], null);
            default:
                var column = ParquetColumn.Create(name, schema, isOptional, isRepeated: repetition > 0);
                _columns.Add(column);
                return new Node(column.Field, isOptional, repetition, [], column);
        }
    }

    private sealed record Node(Field Field, bool IsOptional, int Repetition, Node[] Children, ParquetColumn? Column);
}
