using System.Globalization;
using System.Numerics;
using Barnabas.Connect.Data;
using Barnabas.SchemaRegistry.Formats;
using Barnabas.Schemas.Avro;

namespace Barnabas.Connect.Schemas.Avro;

/// <summary>Creates the writers of primitive and logical types. A registered schema may use another scale or time unit than the Connect schema.</summary>
internal static class AvroScalarWriters
{
    private const int MaxFixedDecimalBytes = 1024;
    private const int MaxCheckedPrecision = 1000;

    public static AvroValueWriter Create(Schema schema, AvroType type) =>
        type.Kind switch
        {
            _ when type.Properties.GetValueOrDefault("connect.name").AsText() is { } name && SchemaMapping.IsMisreadAs(schema, name) => throw new DataException(
                $"{schema} cannot be written as {name}."
            ),
            _ when schema.Name == LogicalTypes.Decimal => Decimal(schema, type),
            _ when LogicalTypes.IsLogical(schema) => Temporal(schema, type),
            _ when ConfluentDialect.HaveDifferentUnits(schema.Name, type) => throw Mismatch(schema, type),
            AvroKind.Boolean => (writer, value) => writer.WriteBoolean((bool)value!),
            AvroKind.Int or AvroKind.Long => (writer, value) => writer.WriteLong(LogicalTypes.ToInteger(value!, schema)),
            AvroKind.Float => (writer, value) => writer.WriteFloat(ToFloatingPoint<float>(value!, type)),
            AvroKind.Double => (writer, value) => writer.WriteDouble(ToFloatingPoint<double>(value!, type)),
            AvroKind.Enum => (writer, value) => writer.WriteLong(IndexOfSymbol(type, (string)value!)),
            _ when schema.Type == SchemaType.Bytes => (writer, value) => WriteBytes(writer, type, (byte[])value!),
            _ when type.LogicalType == "decimal" => throw Mismatch(schema, type),
            _ => (writer, value) => writer.WriteString(LossChecks.RequireUnicode((string)value!)),
        };

    private static DataException Mismatch(Schema schema, AvroType type) => new($"{schema} cannot be written as {type.LogicalType ?? type.FullName}.");

    private static T ToFloatingPoint<T>(object value, AvroType type)
        where T : IFloatingPoint<T>
    {
        if (value is float or double)
            return T.CreateChecked(Convert.ToDouble(value, CultureInfo.InvariantCulture));
        var integer = Convert.ToInt64(value, CultureInfo.InvariantCulture);
        var converted = T.CreateChecked(integer);
        return Int128.CreateChecked(converted) == integer
            ? converted
            : throw new DataException($"{integer} cannot be written as {type.FullName} without rounding.");
    }

    private static int IndexOfSymbol(AvroType type, string symbol) =>
        type.IndexOfSymbol(symbol) is >= 0 and var index ? index : throw new DataException($"The value is not a symbol of the enum {type.FullName}.");

    private static AvroValueWriter Temporal(Schema schema, AvroType type)
    {
        var factor = (schema.Name, type.LogicalType) switch
        {
            _ when type.Kind is not (AvroKind.Int or AvroKind.Long) => throw Mismatch(schema, type),
            (_, null) or (LogicalTypes.Date, "date") or (LogicalTypes.Time, "time-millis") => 1,
            (LogicalTypes.Timestamp, "timestamp-millis" or "local-timestamp-millis") => 1,
            (LogicalTypes.Time, "time-micros") or (LogicalTypes.Timestamp, "timestamp-micros" or "local-timestamp-micros") => 1000,
            _ => throw Mismatch(schema, type),
        };
        return (writer, value) => writer.WriteLong(LogicalTypes.ToInteger(value!, schema) * factor);
    }

    private static AvroValueWriter Decimal(Schema schema, AvroType type)
    {
        var scale = ConfluentDialect.FindScale(type)
            ?? (type.LogicalType == "decimal" ? 0 : SchemaMapping.ScaleIn(type.Properties.GetValueOrDefault("connect.parameters")))
            ?? throw new DataException("A decimal cannot be written as an Avro type that declares no scale.");
        var size = type.Kind == AvroKind.Fixed ? type.Size : 0;
        if (Math.Abs((long)scale) > BigDecimal.MaxScale || size > MaxFixedDecimalBytes)
            throw new DataException("The scale or size of the Avro decimal is too large.");
        // Some readers silently round to the declared precision. The default precision is only a placeholder for an unknown one.
        var precision = type.Properties.GetValueOrDefault("precision").AsInt() ?? 0;
        BigInteger? limit = precision is > 0 and <= MaxCheckedPrecision and not ConfluentDialect.DefaultPrecision ? BigInteger.Pow(10, precision) : null;
        return (writer, value) =>
        {
            var unscaled = ((BigDecimal)value!).WithScale(scale).Unscaled;
            if (BigInteger.Abs(unscaled) >= limit)
                throw new DataException($"The value does not fit the Avro decimal with precision {precision} and scale {scale}.");
            var length = unscaled.GetByteCount();
            var bytes = new byte[Math.Max(size, length)];
            Array.Fill(bytes, unscaled.Sign < 0 ? byte.MaxValue : byte.MinValue);
            unscaled.TryWriteBytes(bytes.AsSpan(^length), out _, isBigEndian: true);
            WriteBytes(writer, type, bytes);
        };
    }

    private static void WriteBytes(AvroWriter writer, AvroType type, byte[] bytes)
    {
        if (type.Kind == AvroKind.Bytes)
            writer.WriteBytes(bytes);
        else if (bytes.Length == type.Size)
            writer.WriteFixed(bytes);
        else
            throw new DataException($"The value has {bytes.Length} bytes, but {type.FullName} requires {type.Size}.");
    }
}
