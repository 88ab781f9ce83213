using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Barnabas.Connect.Data;
using Barnabas.Connect.Storage.Schemas;
using Parquet;
using Parquet.Schema;
using ParquetDecimal = Parquet.Data.BigDecimal;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>The values and levels of one column in a row group. It uses only the typed column API of Parquet.Net, which works under Native AOT.</summary>
internal abstract class ParquetColumn(DataField dataField, bool isRepeated)
{
    private readonly ArrayBufferWriter<int> _definitions = new();
    private readonly ArrayBufferWriter<int>? _repetitions = isRepeated ? new() : null;

    private delegate T Decoder<out T>(ref RowReader reader);

    public DataField Field => dataField;

    public static ParquetColumn Create(string name, Schema schema, bool isOptional, bool isRepeated)
    {
        const int precision = ColumnSchemas.DecimalPrecision;
        var scale = schema.Kind() == ColumnKind.Decimal ? LogicalTypes.ScaleOf(schema) : 0;
        var (chars, bytes) = (new Arena<char>(), new Arena<byte>());
        return schema.Kind() switch
        {
            ColumnKind.Boolean => Of(new(name, typeof(bool), isOptional), (ref RowReader row) => row.ReadFlag()),
            ColumnKind.Int8 => Of(new(name, typeof(sbyte), isOptional), (ref RowReader row) => (sbyte)row.ReadLong()),
            ColumnKind.Int16 => Of(new(name, typeof(short), isOptional), (ref RowReader row) => (short)row.ReadLong()),
            ColumnKind.Int32 => Of(new(name, typeof(int), isOptional), (ref RowReader row) => (int)row.ReadLong()),
            ColumnKind.Int64 => Of(new(name, typeof(long), isOptional), (ref RowReader row) => row.ReadLong()),
            ColumnKind.Float32 => Of(new(name, typeof(float), isOptional), (ref RowReader row) => BinaryPrimitives.ReadSingleLittleEndian(row.ReadFixed(4))),
            ColumnKind.Float64 => Of(new(name, typeof(double), isOptional), (ref RowReader row) => BinaryPrimitives.ReadDoubleLittleEndian(row.ReadFixed(8))),
            ColumnKind.Time => Of(new TimeDataField(name, TimeUnitPrecision.Millis, isOptional), (ref RowReader row) => (int)row.ReadLong()),
            ColumnKind.Date => Of(new DateTimeDataField(name, DateTimeFormat.Date, isNullable: isOptional), (ref RowReader row) =>
                LogicalTypes.FromDays((int)row.ReadLong())
            ),
            ColumnKind.Timestamp => Of(
                new DateTimeDataField(name, DateTimeFormat.Timestamp, unit: DateTimeTimeUnit.Millis, isNullable: isOptional),
                (ref RowReader row) => LogicalTypes.FromMilliseconds(row.ReadLong())
            ),
            ColumnKind.Decimal => Of(new BigDecimalDataField(name, precision, scale, isOptional), (ref RowReader row) =>
                new ParquetDecimal(new BigInteger(row.ReadBytes(), isBigEndian: true), precision, scale)
            ),
            ColumnKind.Bytes => Of<ReadOnlyMemory<byte>>(new(name, typeof(byte[]), isOptional), ReadBytes),
            _ => Of<ReadOnlyMemory<char>>(new(name, typeof(string), isOptional), ReadString),
        };

        ParquetColumn Of<T>(DataField field, Decoder<T> decode)
            where T : struct => new Typed<T>(field, isRepeated, decode);

        ReadOnlyMemory<byte> ReadBytes(ref RowReader row)
        {
            var value = row.ReadBytes();
            var copy = bytes.Allocate(value.Length);
            value.CopyTo(copy.Span);
            return copy;
        }

        ReadOnlyMemory<char> ReadString(ref RowReader row)
        {
            var value = row.ReadBytes();
            var text = chars.Allocate(value.Length);
            return text[..Encoding.UTF8.GetChars(value, text.Span)];
        }
    }

    public void AddLevels(int definition, int repetition)
    {
        Append(_definitions, definition);
        if (_repetitions is not null)
            Append(_repetitions, repetition);
    }

    public abstract void AddValue(ref RowReader reader);

    /// <summary>Writes the column and empties it.</summary>
    public abstract Task WriteAsync(ParquetRowGroupWriter group, CancellationToken cancellationToken);

    private static void Append<T>(ArrayBufferWriter<T> list, T item)
    {
        list.GetSpan(1)[0] = item;
        list.Advance(1);
    }

    private sealed class Typed<T>(DataField dataField, bool isRepeated, Decoder<T> decode) : ParquetColumn(dataField, isRepeated)
        where T : struct
    {
        private readonly ArrayBufferWriter<T> _values = new();

        public override void AddValue(ref RowReader reader) => Append(_values, decode(ref reader));

        public override async Task WriteAsync(ParquetRowGroupWriter group, CancellationToken cancellationToken)
        {
            await group.WriteAllPartsAsync(Field, _values.WrittenMemory, _definitions.WrittenMemory, _repetitions?.WrittenMemory, cancellationToken);
            _values.Clear();
            _definitions.ResetWrittenCount();
            _repetitions?.ResetWrittenCount();
        }
    }

    // Avoids one allocation per string or byte array.
    private sealed class Arena<T>
    {
        private const int BlockLength = 8 << 10;

        private Memory<T> _free;

        public Memory<T> Allocate(int length)
        {
            if (length > _free.Length)
                _free = GC.AllocateUninitializedArray<T>(Math.Max(length, BlockLength));
            var allocated = _free[..length];
            _free = _free[length..];
            return allocated;
        }
    }
}
