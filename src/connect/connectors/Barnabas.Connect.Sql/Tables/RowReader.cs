using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Barnabas.Connect.Schemas;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Sql.Tables;

/// <summary>A fetched record. Its bytes are valid until the next one.</summary>
internal readonly record struct InputRecord(int Partition, long Offset, long Timestamp, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>The headers, or null if there are none.</summary>
    public RecordHeaderEnumerable? Headers { get; init; }

    public ReadOnlyMemory<byte>? FindHeader(ReadOnlySpan<byte> name)
    {
        ReadOnlyMemory<byte>? last = null;
        if (Headers is not { } headers)
            return last;
        foreach (var header in headers)
            last = header.KeyBytes.Span.SequenceEqual(name) ? header.Value : last;
        return last;
    }
}

/// <summary>Converts a topic's records to the cells of some columns, and collects the types of all fields. Not thread-safe.</summary>
internal sealed class RowReader
{
    private static readonly JsonWriterOptions HeaderOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly PayloadDecoder _keys;
    private readonly PayloadDecoder _values;
    private readonly ArrayBufferWriter<byte> _headers = new();
    private (Column Column, TopicField? Field, NestedValues? Nested, string Misfit)[] _columns = [];
    private Cell[] _cells = [];

    public RowReader(string topic, IEnumerable<Column> columns, RegistryReader? registry, CancellationToken stop)
    {
        (_keys, _values) = (new(topic, isKey: true, registry, stop), new(topic, isKey: false, registry, stop));
        Select(columns);
    }

    public FieldScanner Scanner => _values.Scanner;

    /// <summary>The cells of the last record.</summary>
    public ReadOnlySpan<Cell> Cells => _cells;

    /// <summary>The number of records so far.</summary>
    public long Count { get; private set; }

    /// <summary>Whether a column is a field of the value.</summary>
    public bool ReadsFields { get; private set; }

    /// <summary>Whether the last record's value is null.</summary>
    public bool IsTombstone { get; private set; }

    /// <summary>Why the last undecodable value has no fields, or null.</summary>
    public string? DecodingProblem { get; private set; }

    public void Select(IEnumerable<Column> columns)
    {
        _columns =
        [
            .. columns.Select(column =>
                (
                    column,
                    column.Source == ColumnSource.Field ? Scanner.Add(column.Field) : null,
                    column.Nested is null ? null : new NestedValues(column, Scanner),
                    DescribeMisfit(column)
                )
            ),
        ];
        _cells = new Cell[_columns.Length];
        ReadsFields = _columns.Any(column => column.Field is not null);
    }

    /// <summary>Fills <see cref="Cells"/>. Returns null, or why the record is bad; the affected cells are then null.</summary>
    /// <exception cref="Errors.ConnectException">The registry has failed.</exception>
    public string? Read(in InputRecord record)
    {
        var value = _values.Decode(record);
        Count++;
        IsTombstone = value.Bytes is null;
        DecodingProblem = value.Problem ?? DecodingProblem;
        var problem = ReadsFields && !value.IsObject && !IsTombstone ? value.Problem ?? "the value is not a JSON object" : null;
        for (var index = 0; index < _cells.Length; index++)
        {
            var (column, field, nested, misfit) = _columns[index];
            ref var cell = ref _cells[index];
            cell = default;
            var fits = true;
            if (field is null)
                fits = TryReadMetadata(column, record, value, ref cell);
            else if (value.IsObject && Scanner.IsCurrent(field))
                fits = Cell.TryConvert(field.Kind, value.Bytes.GetValueOrDefault()[field.Range], column, out cell);
            fits &= nested?.Convert(ref cell) ?? true;
            problem ??= fits ? null : misfit;
        }
        return problem;
    }

    private static string DescribeMisfit(Column column)
    {
        var name = Column.Display(column.Name);
        if (column.Nested is not null)
            return $"{name} is not JSON{string.Join(" and", column.NestedColumns.Select(nested => $" with a {nested.TypeName} value at {nested.Name}"))}";
        return column.IsGuessed
            ? $"{name} does not fit the inferred type {column.TypeName}; to accept every value, declare {name} TEXT in the columns option"
            : $"{name} does not fit the type {column.TypeName}";
    }

    private static bool TryConvert(in Payload payload, Column column, ref Cell cell)
    {
        if (payload.Bytes is not { } bytes)
            return true;
        if (column.Type != ColumnType.Text)
            cell = payload.IsText ? Cell.FromText(bytes.Trim(" \t\r\n\0"u8), column.Type) : default;
        else
            cell = new(payload.IsText ? CellKind.Text : CellKind.Blob, Bytes: bytes);
        return cell.Kind != CellKind.Null;
    }

    private bool TryReadMetadata(Column column, in InputRecord record, in Payload value, ref Cell cell)
    {
        if (column.Source is ColumnSource.Key or ColumnSource.Value)
            return TryConvert(column.Source == ColumnSource.Key ? _keys.Decode(record) : value, column, ref cell);
        cell = column.Source switch
        {
            ColumnSource.Partition => Cell.Of((long)record.Partition),
            ColumnSource.Offset => Cell.Of(record.Offset),
            ColumnSource.Headers => Cell.OfText(FormatHeaders(record)),
            _ => record.Timestamp >= 0 && Instants.IsValid(record.Timestamp) ? new(CellKind.Instant, record.Timestamp) : default,
        };
        return true;
    }

    // SQLite's JSON operators find the first of repeated names, and Kafka's clients the last, so such headers are written in reverse.
    private ReadOnlyMemory<byte> FormatHeaders(in InputRecord record)
    {
        List<(string Name, ReadOnlyMemory<byte>? Value)> all = [];
        if (record.Headers is { } headers)
        {
            foreach (var header in headers)
                all.Add((Encoding.UTF8.GetString(header.KeyBytes.Span), header.Value));
        }
        _headers.ResetWrittenCount();
        using (var json = new Utf8JsonWriter(_headers, HeaderOptions))
        {
            json.WriteStartObject();
            foreach (var (name, value) in all.DistinctBy(header => header.Name).Count() == all.Count ? all : Enumerable.Reverse(all))
            {
                if (value is not { } bytes)
                    json.WriteNull(name);
                else if (Utf8.IsValid(bytes.Span))
                    json.WriteString(name, bytes.Span);
                else
                    json.WriteBase64String(name, bytes.Span);
            }
            json.WriteEndObject();
        }
        return _headers.WrittenMemory;
    }
}
