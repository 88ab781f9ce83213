using System.Globalization;
using System.Text.Json.Nodes;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas.Tests.Generated;

/// <summary>Compares the non-null leaves of values that may have different schemas.</summary>
internal static class Leaves
{
    // Enough for the smallest double.
    private const int CommonScale = 400;

    public static void AssertPreserved(SchemaAndValue written, SchemaAndValue read)
    {
        var expected = Of("", written.Schema!, written.Value).ToDictionary();
        var actual = Of("", read.Schema!, read.Value).ToDictionary();
        Assert.Equal(expected.Keys.Order(), actual.Keys.Order());
        foreach (var (path, leaf) in expected)
            Assert.True(AreEquivalent(leaf, actual[path]), $"{path}: wrote {leaf}, but read {actual[path]}");
    }

    public static void AssertPreserved(string expectedJson, string actualJson)
    {
        var (expected, actual) = (Of(JsonNode.Parse(expectedJson)).ToList(), Of(JsonNode.Parse(actualJson)).ToDictionary(leaf => leaf.GetPath()));
        Assert.True(
            expected.Count == actual.Count && expected.TrueForAll(leaf => JsonNode.DeepEquals(leaf, actual.GetValueOrDefault(leaf.GetPath()))),
            $"{expectedJson} became {actualJson}"
        );
    }

    private static IEnumerable<JsonNode> Of(JsonNode? json) =>
        json switch
        {
            null => [],
            JsonObject members => members.SelectMany(member => Of(member.Value)),
            JsonArray items => items.SelectMany(Of),
            _ => [json],
        };

    private static IEnumerable<(string Path, SchemaAndValue Leaf)> Of(string path, Schema schema, object? value) =>
        value switch
        {
            null => [],
            Struct record => schema.Fields.SelectMany(field => Of($"{path}.{field.Name}", field.Schema, record.Get(field))),
            IReadOnlyList<object?> items => items.SelectMany((item, index) => Of($"{path}[{index}]", schema.ValueSchema!, item)),
            IReadOnlyDictionary<object, object?> map => map.SelectMany(entry => Of($"{path}[{entry.Key}]", schema.ValueSchema!, entry.Value)),
            var leaf => [(path, new(schema, leaf))],
        };

    // A floating-point number is equivalent to both its shortest and its exact decimal form.
    private static bool AreEquivalent(SchemaAndValue first, SchemaAndValue second) =>
        first.Value!.GetType() == second.Value!.GetType() && first.Value is not BigDecimal
            ? ConnectValueComparer.Instance.Equals(first.Value, second.Value)
            : NumbersOf(first).Intersect(NumbersOf(second)).Any();

    private static object[] NumbersOf(SchemaAndValue leaf) =>
        leaf.Value switch
        {
            float or double when Convert.ToDouble(leaf.Value, CultureInfo.InvariantCulture) is var number && !double.IsFinite(number) => [number],
            float or double => [Number($"{leaf.Value}"), Number($"{leaf.Value:G60}")],
            DateTime time =>
            [
                Number($"{(time - DateTime.UnixEpoch).Ticks / (leaf.Schema!.Name == LogicalTypes.Date ? TimeSpan.TicksPerDay : TimeSpan.TicksPerMillisecond)}"),
            ],
            _ => [Number($"{leaf.Value}")],
        };

    private static BigDecimal Number(FormattableString text) => BigDecimal.Parse(FormattableString.Invariant(text)).WithScale(CommonScale);
}
