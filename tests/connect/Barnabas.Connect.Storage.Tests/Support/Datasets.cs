using System.Text.Json.Nodes;
using Barnabas.ObjectStores;
using Barnabas.Tests.Support;

namespace Barnabas.Connect.Storage.Tests.Support;

/// <summary>A temporary directory, and the independent readers for the datasets in it.</summary>
internal sealed class Datasets : IDisposable
{
    public string Root { get; } = Directory.CreateTempSubdirectory("barnabas-storage-").FullName;

    public string Url => "file://" + Root;

    public static async Task<List<string>> ListFilesAsync(IFileStore store, string directory)
    {
        List<string> files = [];
        foreach (var entry in await store.ListAsync(directory, default))
            files.AddRange(entry.IsDirectory ? await ListFilesAsync(store, $"{directory}/{entry.Name}") : [$"{directory}/{entry.Name}"]);
        return [.. files.Order(StringComparer.Ordinal)];
    }

    public static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), $"Expected {expected}\nbut read {actual?.ToJsonString()}");

    public async Task DownloadAsync(IFileStore store, string directory)
    {
        foreach (var path in await ListFilesAsync(store, directory))
        {
            Directory.CreateDirectory(Path.Join(Root, StorePaths.Parent(path)));
            await File.WriteAllBytesAsync(Path.Join(Root, path), (await store.ReadAsync(path, default))!);
        }
    }

    public IEnumerable<string> Lines(string directory) =>
        Directory.Exists(Path.Join(Root, directory))
            ? Directory.GetFiles(Path.Join(Root, directory), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).SelectMany(File.ReadAllLines)
            : [];

    /// <summary>Reads the rows of each directory with pyarrow or fastavro.</summary>
    public Task<JsonArray[]> ReadAsync(params IEnumerable<string> directories) => RunReaderAsync("read_dataset.py", directories);

    /// <summary>Reads the rows of each Parquet directory with Spark, which needs Java.</summary>
    public Task<JsonArray[]> ReadWithSparkAsync(params IEnumerable<string> directories) => RunReaderAsync("read_with_spark.py", directories);

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private async Task<JsonArray[]> RunReaderAsync(string script, IEnumerable<string> directories)
    {
        // Java decodes file names according to the locale.
        var environment = new Dictionary<string, string> { ["LC_ALL"] = "C.UTF-8", ["SPARK_LOCAL_IP"] = "127.0.0.1" };
        string[] arguments = [Path.Join(AppContext.BaseDirectory, "Support", script), .. directories.Select(directory => Path.Join(Root, directory))];
        var result = await Command.RunAsync(DataTools.Python, arguments, environment: environment, timeout: TimeSpan.FromMinutes(3));
        return [.. result.EnsureSuccess().Lines.Select(line => JsonNode.Parse(line)!.AsArray())];
    }
}
