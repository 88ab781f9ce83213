using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Cli.Verbs.Admin.Apply.Files;

namespace Barnabas.Cli.Verbs.Admin.Apply;

/// <summary>barnabas export: writes a directory for barnabas apply.</summary>
internal sealed class ExportVerb : DirectoryVerb
{
    private readonly Argument _overwrite;
    private readonly Argument _incomplete;

    public ExportVerb()
        : base(
            "export",
            "Writes a cluster's topics, ACLs, quotas, schemas and connectors as a directory for barnabas apply. Secrets become environment variables.",
            "The directory to write."
        )
    {
        _overwrite = Parser.Flag("--overwrite", $"Replace or remove the files {string.Join(", ", ExportFiles.Names)}.");
        _incomplete = Parser.Flag("--allow-incomplete", "Write the rest if a part of the cluster cannot be read or described.");
    }

    protected override async Task<int> RunAsync(VerbContext context, ArgumentSet call, string directory)
    {
        var existing = FindOwnFiles(directory);
        if (existing.Count > 0 && !call.Has(_overwrite))
            throw new VerbException($"{directory} already has {string.Join(", ", existing)}. Add {_overwrite} to replace these files, including your edits.");

        await using var cluster = Connect(context, call);
        var reader = new ExportReader(cluster);
        await reader.ReadAsync();
        var (snapshot, files) = (reader.Snapshot, ExportFiles.Render(reader.Snapshot));
        var unread = new List<string>();
        foreach (
            var (isRead, file, what) in ((bool, string, string)[])
                [
                    (reader.HasReadRegistry, ExportFiles.Schemas, "schemas (--schema-registry-url)"),
                    (reader.HasReadConnect, ExportFiles.Connectors, "connectors (--connect)"),
                ]
        )
        {
            if (!isRead)
                unread.Add(what);
            if (!isRead && existing.Contains(file))
                snapshot.Errors.Add(new(null, $"The {what} were not read, so the export removes {file}."));
        }
        ApplyReport.PrintProblems(context.Error, call.Has(_incomplete) ? "Warning" : "Error", snapshot.Errors);
        if (snapshot.Errors.Count > 0 && !call.Has(_incomplete))
            throw new VerbException($"Nothing was written, because the export would be incomplete. Add {_incomplete} to write the rest.");

        await WriteAsync(directory, files, existing);
        string[] counts =
        [
            ApplyReport.Count(snapshot.Topics.Count, "topic"),
            ApplyReport.Count(snapshot.Acls.Count, "ACL"),
            ApplyReport.Count(snapshot.Quotas.Count, "quota"),
            .. reader.HasReadRegistry ? (string[])[ApplyReport.Count(snapshot.Subjects.Values.Sum(one => one.Versions.Count), "schema")] : [],
            .. reader.HasReadConnect ? (string[])[ApplyReport.Count(snapshot.Connectors.Count, "connector")] : [],
        ];
        context.Out.WriteLine($"Exported {string.Join(", ", counts)} to {directory}.");
        PrintList("Not read", unread);
        PrintList("Internal topics, not exported", [.. reader.InternalTopicNames]);
        PrintList("Secrets to set in the worker's environment", [.. ExportFiles.Variables(snapshot)]);
        return 0;

        void PrintList(string title, List<string> items)
        {
            if (items.Count > 0)
                context.Out.WriteLine($"{title}: {string.Join(", ", items)}");
        }
    }

    // Any other definition would be applied together with the export, and could bring back a deleted resource.
    private static List<string> FindOwnFiles(string directory)
    {
        try
        {
            List<string> found = Directory.Exists(directory)
                ? [.. DirectoryReader.FindDefinitionFiles(directory).Select(file => Path.GetRelativePath(directory, file))]
                : [];
            return found.Except(ExportFiles.Names).FirstOrDefault() is { } other
                ? throw new VerbException($"{directory} contains {other}, which barnabas apply would read together with the export. Choose another directory.")
                : found;
        }
        catch (DefinitionException error)
        {
            throw new VerbException($"{error.Place}: {error.Message}", error);
        }
    }

    // A truncated YAML file is often still valid, so files are renamed only after all have been written.
    private static async Task WriteAsync(string directory, Dictionary<string, string> files, List<string> existing)
    {
        Directory.CreateDirectory(directory);
        foreach (var (name, text) in files)
            await File.WriteAllTextAsync(TemporaryOf(name), text);
        foreach (var name in files.Keys)
            File.Move(TemporaryOf(name), Path.Combine(directory, name), overwrite: true);
        foreach (var name in existing.Except(files.Keys))
            File.Delete(Path.Combine(directory, name));

        string TemporaryOf(string name) => Path.Combine(directory, $".{name}.tmp");
    }
}
