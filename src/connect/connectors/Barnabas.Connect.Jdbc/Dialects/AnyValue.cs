using Barnabas.Connect.Data;

namespace Barnabas.Connect.Jdbc.Dialects;

/// <summary>The schema of a schemaless record's field. Its values have any type, whatever the schema's type says.</summary>
internal static class AnyValue
{
    public const string Name = "barnabas.schemaless.Any";

    public static Schema Schema { get; } = SchemaBuilder.OfType(SchemaType.String).Named(Name).Optional().Build();
}
