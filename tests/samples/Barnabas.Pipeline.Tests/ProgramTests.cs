namespace Barnabas.Pipeline.Tests;

/// <summary>The sample's Python programs without pipeline.sh. Each test runs one class of check_programs.py on a new broker.</summary>
[Collection(Alone.Name)]
public sealed class ProgramTests
{
    [Fact]
    public Task Consumers_wait_for_their_topics_and_the_filter_forwards_keyword_messages() => CheckAsync("Consumers", setup: "");

    [Fact]
    public Task Producers_poll_any_device_API_and_backfill_history() => CheckAsync("Producers", setup: "");

    [Fact]
    [LongScenario]
    public Task Spark_job_runs_without_arguments_or_reports_what_is_missing()
    {
        var spark = Path.Combine(Peers.Folder(), "spark");
        Assert.SkipUnless(Directory.Exists(spark), $"{spark} is missing: no Kafka source for Spark");
        Assert.SkipUnless(Command.IsInstalled("java"), "Java is not installed");
        // Without the peer's spark-defaults.conf, the job runs with Spark's own defaults.
        return CheckAsync("Spark", $". '{spark}/env.sh'; unset SPARK_CONF_DIR");
    }

    private static async Task CheckAsync(string name, string setup)
    {
        var python = DataTools.Python;
        var script = Path.Combine(Distribution.Checkout, "tests", "samples", "Barnabas.Pipeline.Tests", "check_programs.py");
        using var folder = new DataFolder();
        await using var server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        var environment = new Dictionary<string, string>
        {
            ["BOOTSTRAP_SERVERS"] = server.Bootstrap,
            ["PYSPARK_PYTHON"] = python,
            ["PYSPARK_DRIVER_PYTHON"] = python,
            ["JAVA_TOOL_OPTIONS"] = JavaTools.Options,
        };
        var result = await Command.RunAsync("bash", ["-c", $"{setup}\nexec \"$@\"", "bash", python, script, name], null, environment, TimeSpan.FromMinutes(10));
        Assert.Matches(@"Ran [1-9]\d* tests", result.EnsureSuccess().Error);
    }
}
