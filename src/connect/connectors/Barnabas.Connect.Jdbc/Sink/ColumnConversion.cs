using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Connect.Data;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Sink;

/// <summary>
/// Finds the single values that need another kind of column in PostgreSQL or MySQL, such as <c>N/A</c> or <c>06236</c> for a number, and names a type that also
/// keeps the stored values. Only an operator applies it. Performs no I/O.
/// </summary>
internal sealed partial class ColumnConversion(bool isMySql)
{
    // Holds the text of every number, time and UUID.
    private const int MinMySqlLength = 128;

    /// <summary>Whether a column may store a string unchanged. The database can still reject it.</summary>
    public static bool MayHold(ColumnKind kind, string text) =>
        kind switch
        {
            ColumnKind.Boolean => BooleanText().IsMatch(text),
            ColumnKind.Integer => WholeNumber().IsMatch(text),
            ColumnKind.Fraction => PlainNumber().IsMatch(text),
            ColumnKind.Uuid => UuidText().IsMatch(text),
            ColumnKind.Date or ColumnKind.Time => TimeText().IsMatch(text),
            ColumnKind.Json => IsJson(text),
            _ => true,
        };

    /// <summary>Returns null if no value of the schema needs a conversion.</summary>
    public Widener? For(TargetColumn column, Schema schema) =>
        column.IsGenerated || schema.Name is AnyValue.Name or AnyValue.NestedName ? null
        : column.Delimiter is null ? ForScalar(column, schema)
        : schema.Type == SchemaType.Array ? ColumnWidening.ForElements(schema, element => ForScalar(column, element))
        : null;

    private static bool IsJson(string text)
    {
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = int.MaxValue });
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static bool IsZeroOrOne(object value) =>
        (value is BigDecimal number ? number.ToPlainString() : Convert.ToString(value, CultureInfo.InvariantCulture)) is "0" or "1";

    // The last two names are Debezium's, with decimal.handling.mode=string.
    [GeneratedRegex(@"^(-?(0|[1-9][0-9]*)(\.[0-9]+)?(e[-+]?[0-9]+)?|nan|[-+]?inf(inity)?|(positive|negative)_infinity)\z", RegexOptions.IgnoreCase)]
    private static partial Regex PlainNumber();

    [GeneratedRegex(@"^(0|-?[1-9][0-9]{0,19})\z")]
    private static partial Regex WholeNumber();

    [GeneratedRegex(@"^\s*(t(rue)?|f(alse)?|y(es)?|no?|on|off|0|1)\s*$", RegexOptions.IgnoreCase)]
    private static partial Regex BooleanText();

    [GeneratedRegex(@"^\{?([0-9a-f]{4}-?){8}\}?\z", RegexOptions.IgnoreCase)]
    private static partial Regex UuidText();

    // Only the database knows all its notations, so this matches any text that can be one.
    [GeneratedRegex(
        @"[0-9]{4}|[0-9][-/.: ]+[0-9]|[0-9][-/. ]*[a-z]{3,9}[-/. ]*[0-9]|^\s*(-?[0-9]+|[-+]?infinity|epoch|now|today|tomorrow|yesterday|allballs)\s*$",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex TimeText();

    private Widener? ForScalar(TargetColumn column, Schema schema) =>
        (TypeKinds.Of(column), TypeKinds.Of(schema)) switch
        {
            (ColumnKind.Other or ColumnKind.Text or ColumnKind.Binary, _) => null,
            (ColumnKind.Json, _) when schema.Name == "io.debezium.data.Json" => null,
            (var kind, (FieldKind.Text, false)) => value =>
                value is string text && !MayHold(kind, text) ? TextType(column, kind == ColumnKind.Json ? int.MaxValue : text.Length) : null,
            (ColumnKind.Boolean, (FieldKind.Number, false)) => value =>
                IsZeroOrOne(value)
                    ? null
                    : PostgreSqlColumnTypes.TypeFor(schema.Name == LogicalTypes.Decimal ? LogicalTypes.DecimalBuilder(0).Build() : schema),
            _ => null,
        };

    // Unlike LONGTEXT, a VARCHAR can keep the column's default and indexes.
    private string? TextType(TargetColumn column, int length) =>
        isMySql ? ColumnWidening.MySqlType(column, Math.Max(length, MinMySqlLength), "VARCHAR", "LONGTEXT") : "TEXT";
}
