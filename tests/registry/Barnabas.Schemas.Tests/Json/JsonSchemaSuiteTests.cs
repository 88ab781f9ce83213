using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Json;

namespace Barnabas.Schemas.Tests.Json;

/// <summary>Runs the required tests of the official JSON Schema test suite, from BARNABAS_JSON_SCHEMA_SUITE or from Debian's older package.</summary>
public sealed class JsonSchemaSuiteTests
{
    private static readonly string s_suite = Environment.GetEnvironmentVariable("BARNABAS_JSON_SCHEMA_SUITE") ?? "/usr/share/json-schema-test-suite";

    private static readonly (string Directory, string Uri)[] s_drafts =
    [
        ("draft4", "http://json-schema.org/draft-04/schema#"),
        ("draft6", "http://json-schema.org/draft-06/schema#"),
        ("draft7", "http://json-schema.org/draft-07/schema#"),
        ("draft2019-09", "https://json-schema.org/draft/2019-09/schema"),
        ("draft2020-12", "https://json-schema.org/draft/2020-12/schema"),
    ];

    [Fact]
    public void Validator_passes_the_suite_except_for_custom_vocabularies()
    {
        Assert.SkipUnless(Directory.Exists(s_suite), "json-schema-test-suite is not installed");
        ResolvedReference[] references = [.. ReadRemotes(), .. ReadMetaSchemas()];
        var all = new List<(string Name, bool Passed)>();
        foreach (var (draft, uri) in s_drafts.Where(draft => Directory.Exists(Path.Combine(s_suite, "tests", draft.Directory))))
        {
            var results = Directory.GetFiles(Path.Combine(s_suite, "tests", draft), "*.json").SelectMany(file => Run(file, uri, references)).ToList();
            TestContext.Current.TestOutputHelper!.WriteLine($"{draft}: {results.Count(result => result.Passed)} of {results.Count}");
            all.AddRange(results);
        }
        Assert.NotEmpty(all);
        var failures = all.Where(result => !result.Passed && !result.Name.Contains("no validation vocabulary", StringComparison.Ordinal)).ToList();
        Assert.True(failures.Count == 0, string.Join('\n', failures.Select(failure => failure.Name)));
    }

    private static IEnumerable<(string Name, bool Passed)> Run(string file, string draft, ResolvedReference[] references)
    {
        foreach (var group in JsonElement.Parse(File.ReadAllText(file)).EnumerateArray())
        {
            var document = JsonNode.Parse(group.GetProperty("schema").GetRawText())!;
            (document as JsonObject)?.TryAdd("$schema", draft);
            var (name, text) = ($"{Path.GetRelativePath(s_suite, file)}: {group.GetProperty("description")}", document.ToJsonString());
            var schema = JsonSchema.Parse(text, text.Contains("ref\"", StringComparison.OrdinalIgnoreCase) ? references : [], validate: true);
            Assert.True(schema.CheckCanRead(schema, lenient: false).Count == 0, $"{name} is incompatible with itself");
            foreach (var test in group.GetProperty("tests").EnumerateArray())
            {
                var isValid = schema.Matches(schema.Schemas.Root, test.GetProperty("data"));
                yield return ($"{name}: {test.GetProperty("description")}", isValid == test.GetProperty("valid").GetBoolean());
            }
        }
    }

    // The suite expects these documents on a web server. Here the URLs are only the names of references.
    private static IEnumerable<ResolvedReference> ReadRemotes()
    {
        var remotes = Path.Combine(s_suite, "remotes");
        return Directory
            .GetFiles(remotes, "*.json", SearchOption.AllDirectories)
            .Select(file => new ResolvedReference($"http://localhost:1234/{Path.GetRelativePath(remotes, file)}", File.ReadAllText(file)));
    }

    // Each meta-schema is found by its own id.
    private static IEnumerable<ResolvedReference> ReadMetaSchemas() =>
        Directory
            .GetFiles(Path.Combine(PythonPackages.Find("jsonschema_specifications"), "schemas"), "*", SearchOption.AllDirectories)
            .Select((file, index) => new ResolvedReference($"urn:meta:{index}", File.ReadAllText(file)));
}
