using System.Globalization;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>Selects the details of a source column that a derived schema includes. They do not affect how values are encoded.</summary>
internal sealed record ColumnDetails(bool HasPrecision, bool HasMySqlType)
{
    public const string PrecisionParameter = "connect.decimal.precision";

    private const string MySqlTypeParameter = "mysql.type";

    public static ColumnDetails All { get; } = new(HasPrecision: true, HasMySqlType: true);

    /// <summary>The selections with which another JDBC source may have registered the same table, most detailed first.</summary>
    public static IReadOnlyList<ColumnDetails> Reduced { get; } = [new(true, false), new(false, true), new(false, false)];

    public string? PrecisionOf(Schema schema) =>
        schema.Parameters.GetValueOrDefault(PrecisionParameter) ?? (HasPrecision ? schema.Precision?.ToString(CultureInfo.InvariantCulture) : null);

    public IEnumerable<KeyValuePair<string, string>> ParametersOf(Schema schema)
    {
        var parameters = schema.Parameters.Where(pair => HasMySqlType || pair.Key != MySqlTypeParameter);
        return PrecisionOf(schema) is { } precision ? parameters.Union([new(PrecisionParameter, precision)]) : parameters;
    }
}
