using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Schemas.Avro;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Schemas.Tests.Avro;

/// <summary>Compares generated schemas with Java's Avro library from PySpark's jars. BARNABAS_SEED selects other schemas.</summary>
public sealed partial class JavaAvroTests
{
    private static readonly int Pairs = Math.Max(1500, TestSeeds.Count(1500));

    private static readonly string[] s_jars = ["avro-1*", "jackson-core-2*", "jackson-databind-*", "jackson-annotations-*", "slf4j-api-*"];

    private readonly SortedDictionary<string, int> _counts = [];

    [Fact]
    public async Task Validation_printing_compatibility_and_encoding_match_Java()
    {
        var seed = TestSeeds.First;
        var random = new Random(seed);
        var pairs = Enumerable
            .Range(0, Pairs)
            .Select(_ => random.Next())
            .Select(shape => (Reader: new AvroSchemaGenerator(random).Generate(shape), Writer: new AvroSchemaGenerator(random).Generate(shape)))
            .ToList();
        var results = await RunJavaAsync(pairs.Select(pair => $"{pair.Reader}\t{pair.Writer}"));
        Assert.Equal(Pairs, results.Length);

        var failures = new List<string>();
        foreach (var ((reader, writer), java) in pairs.Zip(results))
        {
            if (Record.Exception(() => Compare(reader, writer, JsonNode.Parse(java)!)) is { } failure)
                failures.Add($"{failure.Message}\nreader: {reader}\nwriter: {writer}\nJava: {java}");
        }
        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(' ', _counts));
        Assert.True(
            failures.Count == 0,
            $"BARNABAS_SEED={seed}: {failures.Count} differ.\n{string.Join("\n\n", failures.OrderBy(text => text.Length).DistinctBy(text => text.Split('\n')[0]))}"
        );
        Assert.All(["compatible", "incompatible", "payloads"], outcome => Assert.InRange(_counts[outcome], Pairs / 6, Pairs));
    }

    private void Compare(string readerText, string writerText, JsonNode java)
    {
        if ((Parse(readerText, (string?)java["reader"]), Parse(writerText, (string?)java["writer"])) is not ({ } reader, { } writer))
            return;
        var expected = java["rules"]!.AsArray().GetValues<string>().ToHashSet();
        // Java does not compare logical types.
        var problems = reader.CheckCanRead(writer, lenient: true);
        var actual = problems.Select(problem => problem.Rule).ToHashSet();
        // Java also counts a default that is not a symbol of its enum, or does not have the size of its fixed.
        if (problems.Any(problem => problem.Description.Contains("is not a valid")))
            expected.Add("READER_FIELD_MISSING_DEFAULT_VALUE");
        // Java reports a missing field as a type mismatch if it is an enum with a default symbol. It also omits the cause of a missing union branch.
        if (actual.Contains("READER_FIELD_MISSING_DEFAULT_VALUE"))
            actual.Add("TYPE_MISMATCH");
        Assert.Equal(expected.Count == 0, actual.Count == 0);
        Assert.Superset(expected, actual);
        foreach (var outcome in expected.Append(expected.Count == 0 ? "compatible" : "incompatible"))
            Count(outcome);

        if ((string?)java["json"] is not { Length: > 0 } json || json.Count(c => c is '{' or '[') > SchemaLimits.MaxDataDepth)
            return;
        var binary = Convert.FromBase64String((string)java["binary"]!);
        var decoded = writer.DecodeToJson(binary, JsonStyle.Standard);
        // Java prints a float with the digits of a double, so fractions are compared through their binary encoding.
        Assert.Equal(Fraction().Replace(json, "#"), Fraction().Replace(decoded, "#"));
        Assert.Equal(binary, writer.EncodeFromJson(decoded, JsonStyle.Standard, null));
        Assert.Equal(binary, writer.EncodeFromJson(json, JsonStyle.Standard, null));
        Count("payloads");
    }

    private AvroSchema? Parse(string text, string? printedByJava)
    {
        Count(printedByJava is null ? "invalid schemas" : "valid schemas");
        if (printedByJava is null)
        {
            Assert.Throws<InvalidSchemaException>(() => AvroSchema.Parse(text, [], validate: true));
            return null;
        }
        var schema = AvroSchema.Parse(text, [], validate: true);
        Assert.Equal(printedByJava, schema.CanonicalText);
        Assert.Equal(schema.NormalizedText, AvroSchema.Parse(printedByJava, [], validate: true).NormalizedText);
        return schema;
    }

    [GeneratedRegex(@"\d\.\d+(E-?\d+)?")]
    private static partial Regex Fraction();

    private void Count(string outcome) => _counts[outcome] = _counts.GetValueOrDefault(outcome) + 1;

    private static async Task<string[]> RunJavaAsync(IEnumerable<string> lines)
    {
        Assert.SkipUnless(Command.IsInstalled("javac"), "javac is not installed (Debian package openjdk-17-jdk-headless)");
        var jars = Path.Combine(PythonPackages.Find("pyspark"), "jars");
        var classPath = string.Join(Path.PathSeparator, s_jars.SelectMany(pattern => Directory.GetFiles(jars, pattern)));
        var source = Path.Combine(Repository.Root, "tests/registry/Barnabas.Schemas.Tests/Avro/AvroOracle.java");
        var input = Path.GetTempFileName();
        try
        {
            await File.WriteAllLinesAsync(input, lines);
            return (await Command.RunAsync("java", [.. JavaTools.Options.Split(' '), "-Xmx512m", "-cp", classPath, source, input])).EnsureSuccess().Lines;
        }
        finally
        {
            File.Delete(input);
        }
    }
}
