namespace Barnabas.Aspire.Hosting.Tests;

public sealed class WorkspaceTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-aspire-").FullName;

    [Fact]
    public void A_run_deletes_its_own_files_and_those_of_killed_runs_but_not_those_of_a_run_in_progress()
    {
        var runs = Path.Combine(_directory, "runs");
        var killed = Directory.CreateDirectory(Path.Combine(runs, "killed", "data")).Parent!.FullName;
        File.WriteAllText(killed + ".lock", "");

        using (var running = new Workspace(_directory))
        {
            Assert.False(Directory.Exists(killed));
            new Workspace(_directory).Dispose();
            Assert.Equal([running.RunDirectory], Directory.GetDirectories(runs));
        }
        Assert.Empty(Directory.GetFileSystemEntries(runs));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
