using System.Text;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Json;

namespace Barnabas.Connect.Cdc.PostgreSql;

/// <summary>An SQL type with its modifier. A domain is replaced by its base type.</summary>
/// <param name="Name">The name in <c>pg_type</c>.</param>
/// <param name="Modifier">The type modifier, or -1.</param>
/// <param name="Labels">The labels of an enum, or null.</param>
/// <param name="Element">The element type of an array, or null.</param>
internal sealed record PostgreSqlType(string Name, int Modifier, List<string>? Labels = null, PostgreSqlType? Element = null)
{
    private const int HeaderBytes = 4;

    /// <summary>The declared length or precision, or null.</summary>
    public int? Length =>
        Modifier < 0
            ? null
            : Name switch
            {
                "varchar" or "bpchar" => Modifier - HeaderBytes,
                "numeric" => (Modifier - HeaderBytes) >> 16,
                "bit" or "varbit" => Modifier,
                _ => null,
            };

    /// <summary>The declared scale of a numeric, which is a signed number of 11 bits, or null.</summary>
    public int? Scale => Name == "numeric" && Modifier >= 0 ? (((Modifier - HeaderBytes) & 2047) ^ 1024) - 1024 : null;

    /// <summary>The number of fractional digits of a time or timestamp.</summary>
    public int Digits => Modifier < 0 ? 6 : Modifier;

    /// <summary>Adds labels to an enum or an array of enums.</summary>
    public PostgreSqlType WithLabels(IEnumerable<string> labels) =>
        this with
        {
            Labels = Labels?.Union(labels).ToList(),
            Element = Element?.WithLabels(labels),
        };
}

/// <summary>Maps PostgreSQL's types to fields. Raw values are text, from queries and from the log alike, unless the type is primitive.</summary>
/// <param name="config">The configuration.</param>
/// <param name="moneyScale">The number of fractional digits of the server's <c>lc_monetary</c>.</param>
internal sealed class PostgreSqlTypes(CdcConfig config, int moneyScale)
{
    private const string Epoch = "1970-01-01 00:00:00";
    private const string UnknownKey = "include.unknown.datatypes";
    private const string IntervalKey = "interval.handling.mode";
    private const string MoneyKey = "money.fraction.digits";

    private readonly FieldTypes _fields = new(config);

    public TableColumn Define(string name, PostgreSqlType type, bool isOptional, string? defaultExpression)
    {
        var known = Find(type);
        var converted = known ?? Unknown();

        // As in Debezium, the default of a function is the type's zero.
        var (constant, isFunction) = PostgreSqlText.Default(defaultExpression);
        var hasDefault =
            type is { Element: null, Name: not ("bytea" or "money" or "hstore") } && (known is not null || converted is { IsOmitted: false, KeyType: null });
        return new(name, type.Name, converted, isOptional)
        {
            Default = hasDefault ? constant ?? (isFunction ? converted.Zero : null) : null,
            Length = type.Length,
            Scale = type.Scale,
            Labels = (type.Element ?? type).Labels?.ToHashSet(),
        };
    }

    private static FieldType Parsed<T>(FieldType type, Func<string, T> parse, string zero) => type.From(raw => parse((string)raw), zero);

    private static FieldType Number<T>(Schema schema)
        where T : IParsable<T> => new(schema, raw => raw is T ? raw : T.Parse((string)raw, CultureInfo.InvariantCulture), "0") { IsPrimitive = true };

    private static FieldType Vector<T>(string name, Schema element)
        where T : IParsable<T> =>
        Parsed(
            FieldTypes.Vector(name, element),
            text => text.Split(['[', ',', ']'], StringSplitOptions.RemoveEmptyEntries).Select(x => (object?)T.Parse(x, CultureInfo.InvariantCulture)).ToList(),
            "[]"
        );

    // An array type does not specify its dimensions. A list has no lower bound, and all its elements have one type.
    private static FieldType ArrayOf(FieldType element)
    {
        var schema = ListOf(element.Schema, depth: 1);
        return new(schema, raw => Read((string)raw), "{}") { WiderSetting = element.WiderSetting };

        object Read(string text)
        {
            var isExact = text[0] == '{';
            var parser = new PostgreSqlArray(text, ',', item =>
            {
                var value = element.Convert(item)!;
                isExact &= value is not OtherValue;
                return value;
            });
            var list = parser.Read();
            return !isExact ? OtherValue.Text(text)
                : parser.Depth > 1 ? new OtherValue(ListOf(element.Schema, parser.Depth), list)
                : list;
        }

        static Schema ListOf(Schema item, int depth) =>
            depth == 0 ? item : ListOf(SchemaBuilder.Array(SchemaBuilder.Copy(item).Optional().Build()).Build(), depth - 1);
    }

    private static string HstoreJson(string text)
    {
        var json = new JsonText();
        json.BeginObject();
        foreach (var (key, value) in PostgreSqlText.Hstore(text))
        {
            json.Name((string)key);
            if (value is string present)
                json.Text(present);
            else
                json.Null();
        }
        json.EndObject();
        return Encoding.UTF8.GetString(json.Written);
    }

    private static string UtcTime(string text) =>
        CivilTime.FormatTime((PostgreSqlText.Time(text) + CivilTime.MicrosPerDay) % CivilTime.MicrosPerDay, digits: null);

    private static FieldType Bits(PostgreSqlType type) => Parsed(FieldTypes.Bits(type.Length ?? int.MaxValue), PostgreSqlText.Bits, "0");

    private static FieldType TextUnless(Predicate<string> isExact, FieldType type) =>
        type with
        {
            Convert = raw => isExact((string)raw) ? type.Convert(raw) : OtherValue.Text((string)raw),
        };

    // A number cannot hold months exactly.
    private FieldType Interval()
    {
        var number = FieldTypes.Logical(SchemaType.Int64, "time.MicroDuration", raw => PostgreSqlText.IntervalMicros((string)raw), "PT0S");
        var text = FieldTypes.Logical(
            SchemaType.String,
            "time.Interval",
            raw => raw is "infinity" or "-infinity" ? raw : PostgreSqlText.IntervalText((string)raw),
            "PT0S"
        );
        return config.Choice(IntervalKey) == "numeric" ? number
            : config.Values.IsGiven(IntervalKey) ? text
            : text with { KeyType = TextUnless(value => !value.Split('T')[0].AsSpan().ContainsAny('Y', 'M'), number) };
    }

    private FieldType Unknown()
    {
        var bytes = Parsed(_fields.Binary, Encoding.UTF8.GetBytes, "");
        return config.Values.IsGiven(UnknownKey) ? bytes with { IsOmitted = !config.Values.GetBoolean(UnknownKey) } : FieldTypes.Text with { KeyType = bytes };
    }

    private FieldType? Find(PostgreSqlType type) =>
        type switch
        {
            { Labels: { } labels } => FieldTypes.Enumeration("Enum", labels),
            { Element: { Name: not ("geometry" or "geography") } element } => Find(element) is { } known ? ArrayOf(known) : null,
            _ => Find(type.Name, type),
        };

    private FieldType? Find(string name, PostgreSqlType type) =>
        name switch
        {
            "bool" => new(Schema.Boolean, raw => raw is bool ? raw : (string)raw is "t" or "true", "f") { IsPrimitive = true },
            "int2" => Number<short>(Schema.Int16),
            "int4" => Number<int>(Schema.Int32),
            "int8" => Number<long>(Schema.Int64),
            "oid" => Number<long>(Schema.Int64) with { IsPrimitive = false },
            "float4" => Number<float>(Schema.Float32),
            "float8" => Number<double>(Schema.Float64),
            "numeric" => _fields.Decimal(type.Length, type.Scale),
            "money" => Parsed(
                _fields.Decimal(null, Math.Max(config.Values.GetInt(MoneyKey), config.Values.IsGiven(MoneyKey) ? 0 : moneyScale)),
                text => PostgreSqlText.Money(text, moneyScale),
                "0"
            ),
            "text" or "varchar" or "bpchar" or "char" or "name" or "citext" or "isbn" or "inet" or "cidr" or "macaddr" or "macaddr8" => FieldTypes.Text,
            "int4range" or "int8range" or "numrange" or "tsrange" or "tstzrange" or "daterange" => FieldTypes.Text,
            "json" or "jsonb" => FieldTypes.TextOf("Json", "{}"),
            "uuid" => FieldTypes.TextOf("Uuid", Guid.Empty.ToString()),
            "xml" => FieldTypes.TextOf("Xml"),
            "ltree" => FieldTypes.TextOf("Ltree"),
            "tsvector" => FieldTypes.TextOf("Tsvector"),
            "bytea" => Parsed(_fields.Binary, text => Convert.FromHexString(text.AsSpan(2)), @"\x"),
            "bit" => Bits(type),

            // Debezium's bytes do not show the length of a value.
            "varbit" => FieldTypes.Text with
            {
                KeyType = TextUnless(text => type.Length is { } length ? text.Length == length : text.StartsWith('1'), Bits(type)),
            },
            "date" => Parsed(_fields.Date, PostgreSqlText.Date, "1970-01-01"),
            "time" => Parsed(_fields.Time(type.Digits), text => PostgreSqlText.Time(text), "00:00:00"),
            "timetz" => FieldTypes.Logical(SchemaType.String, "time.ZonedTime", raw => UtcTime((string)raw), "00:00:00"),
            "timestamp" => Parsed(_fields.Timestamp(type.Digits), PostgreSqlText.Timestamp, Epoch),
            "timestamptz" => FieldTypes.Logical(
                SchemaType.String,
                "time.ZonedTimestamp",
                raw => raw is "infinity" or "-infinity" ? raw : CivilTime.FormatInstant(PostgreSqlText.Timestamp((string)raw), type.Digits),
                Epoch
            ),
            "interval" => Interval(),
            "hstore" when config.Choice("hstore.handling.mode") == "json" => Parsed(FieldTypes.TextOf("Json"), HstoreJson, ""),
            "hstore" => new(SchemaBuilder.Map(Schema.String, Schema.OptionalString).Build(), raw => PostgreSqlText.Hstore((string)raw), ""),
            "point" => Parsed(FieldTypes.Point, PostgreSqlText.Point, "(0,0)"),
            "geometry" or "geography" => Parsed(FieldTypes.Spatial("G" + name[1..]), PostgreSqlText.Geometry, Convert.ToHexString(FieldTypes.PointWkb(0, 0))),
            "vector" => Vector<double>("DoubleVector", Schema.Float64),
            "halfvec" => Vector<float>("FloatVector", Schema.Float32),
            _ => null,
        };
}
