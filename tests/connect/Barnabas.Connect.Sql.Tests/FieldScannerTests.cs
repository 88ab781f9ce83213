using System.Globalization;
using System.Text;
using Barnabas.Connect.Sql.Tables;

namespace Barnabas.Connect.Sql.Tests;

/// <summary>Compares the shortcuts for common JSON with the general parsers.</summary>
public sealed class FieldScannerTests
{
    public static TheoryData<int> Seeds => [.. TestSeeds.Range(4)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void An_object_is_read_alike_whatever_came_before_it(int seed)
    {
        const string Usual = """{"a":"N/A", "온\"":-10.25,"c": 123456789012,"b":"7"}""";
        const string Letters = "\"\\{}[],:.-+e019 \tab";
        var random = new Random(seed);
        var experienced = new FieldScanner();
        for (var round = 0; round < 5000; round++)
        {
            var json = Usual;
            for (var edits = random.Next(3); edits > 0; edits--)
            {
                var at = random.Next(json.Length);
                json = json.Remove(at, random.Next(2)).Insert(at, Letters.Substring(random.Next(Letters.Length), random.Next(2)));
            }
            Scan(experienced, Usual);

            Assert.Equal(Scan(new(), json), Scan(experienced, json));
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_number_is_rounded_as_the_general_parser_rounds_it(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 20_000; round++)
        {
            var fraction = random.Next(4) == 0 ? "" : $".{random.GetString("0123456789", random.Next(1, 15))}";
            var json = $"{(round % 2 == 0 ? "-" : "")}{random.NextInt64() >> random.Next(64)}{fraction}{(round % 9 == 0 ? "E-3" : "")}";

            Assert.True(JsonScalars.TryParse(Encoding.ASCII.GetBytes(json), out var number));
            Assert.Equal(BitConverter.DoubleToInt64Bits(double.Parse(json, CultureInfo.InvariantCulture)), BitConverter.DoubleToInt64Bits(number));
        }
    }

    private static string Scan(FieldScanner scanner, string json) =>
        scanner.TryScan(Encoding.UTF8.GetBytes(json))
            ? $"{json}: {string.Join(' ', scanner.Current.ToArray().Select(field => $"{field.Name} {field.Kind} {field.Range}"))}"
            : $"{json} is invalid";
}
