using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>Selects the details of a source column that a derived schema includes. They do not affect how values are encoded.</summary>
internal sealed record ColumnDetails(int MaxOmittedPrecision, bool HasMySqlType)
{
    public const string PrecisionParameter = LogicalTypes.PrecisionParameter;

    private const string MySqlTypeParameter = "mysql.type";

    public static ColumnDetails All { get; } = new(MaxOmittedPrecision: 0, HasMySqlType: true);

    /// <summary>Omits a precision that Avro's default covers, so that a key keeps its schema ID when its column is widened.</summary>
    public static ColumnDetails ForKeys { get; } = new(Avro.ConfluentDialect.DefaultPrecision, HasMySqlType: true);

    /// <summary>The other selections with which a JDBC source may have registered the same table, most detailed first.</summary>
    public static IReadOnlyList<ColumnDetails> Reduced { get; } = [new(0, HasMySqlType: false), ForKeys, new(int.MaxValue, HasMySqlType: false)];

    public string? PrecisionOf(Schema schema) =>
        schema.Parameters.GetValueOrDefault(PrecisionParameter)
        ?? (schema.Precision > MaxOmittedPrecision ? schema.Precision?.ToString(CultureInfo.InvariantCulture) : null);

    public IEnumerable<KeyValuePair<string, string>> ParametersOf(Schema schema)
    {
        var parameters = schema.Parameters.Where(pair => HasMySqlType || pair.Key != MySqlTypeParameter);
        return PrecisionOf(schema) is { } precision ? parameters.Union([new(PrecisionParameter, precision)]) : parameters;
    }
}
