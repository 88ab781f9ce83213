using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sql.Engine;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Continuous;

/// <summary>
/// Converts rows to records with one schema. SQLite's expressions have no types, so its program and their first values decide. A later value that does
/// not fit widens its column instead of being lost. Not thread-safe.
/// </summary>
internal sealed class ResultRecords
{
    private const long MinLongInteger = 100_000_000_000;

    private readonly SqlConfig _config;
    private readonly List<ResultColumn> _columns;
    private readonly int _selected;
    private readonly int[] _key;
    private readonly bool[] _mixesNumbers;
    private Schema? _valueSchema;
    private Schema? _keySchema;

    /// <exception cref="SettingException">The result lacks a key column.</exception>
    public ResultRecords(SqlConfig config, IReadOnlyList<ResultColumn> columns, IReadOnlyList<Column> stored)
    {
        (_config, _selected) = (config, columns.Count);
        _columns = [.. columns.Select(column => column with { Type = stored.FirstOrDefault(known => known.Name == column.Name)?.Type ?? column.Type })];
        _mixesNumbers = [.. columns.Select(column => column.MixesNumbers && !config.Key.Contains(column.Name, StringComparer.OrdinalIgnoreCase))];
        var bounds = Column.WindowBounds.Where(bound => config.Window is not null && !columns.Any(column => bound.HasName(column.Name)));
        _columns.AddRange(bounds.Select(bound => new ResultColumn(bound.Name, bound.Type)));
        _key = [.. config.Key.Select(name => _columns.FindIndex(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase))).Distinct()];
        if (Array.IndexOf(_key, -1) is >= 0 and var missing)
            throw new SettingException(
                "key.columns",
                $"The result has no column {config.Key[missing]}. Its columns are {string.Join(", ", _columns.Select(column => column.Name))}."
            );
    }

    /// <summary>The columns whose types are known.</summary>
    public List<Column> Types => [.. _columns.Where(column => column.Type is not null).Select(column => new Column(column.Name, column.Type!.Value))];

    /// <summary>Converts rows that share a timestamp, and the start of their window, if any.</summary>
    public void AddTo(List<SourceRecord> output, List<object?[]> rows, long timestamp, long windowStart)
    {
        foreach (var row in rows)
        {
            for (var index = 0; index < row.Length; index++)
            {
                if (row[index] is { } value && Widen(_columns[index].Type, value, _mixesNumbers[index]) is var type && type != _columns[index].Type)
                    (_columns[index], _valueSchema) = (_columns[index] with { Type = type }, null);
            }
        }
        if (_valueSchema is null)
        {
            _valueSchema = StructOf(_columns);
            _keySchema = _key switch
            {
                [] => null,
                [var only] => _valueSchema.Fields[only].Schema,
                _ => StructOf(_key.Select(index => _columns[index])),
            };
        }
        foreach (var row in rows)
        {
            var values = new object?[_columns.Count];
            for (var index = 0; index < values.Length; index++)
            {
                values[index] =
                    index < _selected
                        ? Convert(row[index], _columns[index].Type)
                        : Instants.ToDateTime(windowStart + (_columns[index].Name == Column.WindowBounds[0].Name ? 0 : _config.Window!.Size));
            }
            output.Add(
                new()
                {
                    Topic = _config.Output,
                    Timestamp = timestamp >= 0 ? timestamp : null,
                    KeySchema = _keySchema,
                    Key =
                        _keySchema is null ? null
                        : _key is [var only] ? values[only]
                        : new Struct(_keySchema, Array.ConvertAll(_key, index => values[index])),
                    ValueSchema = _valueSchema,
                    Value = new Struct(_valueSchema, values),
                }
            );
        }
    }

    private static ColumnType Widen(ColumnType? type, object value, bool mixesNumbers) =>
        (type, value) switch
        {
            (null, long and > -MinLongInteger and < MinLongInteger) when mixesNumbers => ColumnType.Real,
            (null or ColumnType.Bigint, long) => ColumnType.Bigint,
            (null or ColumnType.Bigint or ColumnType.Real, long or double) => ColumnType.Real,
            (ColumnType.Boolean, bool) => ColumnType.Boolean,
            (ColumnType.Timestamp, string text) when Instants.Parse(text) is not null => ColumnType.Timestamp,
            (ColumnType.Json, string) => ColumnType.Json,
            _ => ColumnType.Text,
        };

    private static object? Convert(object? value, ColumnType? type) =>
        (value, type) switch
        {
            (null, _) => null,
            (long integer, ColumnType.Real) => (double)integer,
            (string text, ColumnType.Timestamp) => Instants.ToDateTime(Instants.Parse(text)!.Value),
            (byte[] bytes, _) => System.Convert.ToBase64String(bytes),
            (not string, ColumnType.Text) => ValueText.Of(value),
            _ => value,
        };

    // An expression that has only been null is most often an aggregate of numbers.
    private static Schema StructOf(IEnumerable<ResultColumn> columns)
    {
        var builder = SchemaBuilder.Struct();
        foreach (var column in columns)
        {
            var schema = column.Type switch
            {
                ColumnType.Bigint => Schema.OptionalInt64,
                ColumnType.Real or null => Schema.OptionalFloat64,
                ColumnType.Boolean => Schema.OptionalBoolean,
                ColumnType.Timestamp => LogicalTypes.TimestampBuilder().Optional().Build(),
                _ => Schema.OptionalString,
            };
            builder.Field(column.Name, schema);
        }
        return builder.Build();
    }
}
