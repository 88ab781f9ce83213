namespace Barnabas.Interop.Tests;

public sealed class BrokenPipeTests
{
    // The worker's standard output is a FIFO whose reader has exited.
    private const string Script = """
        cd "$0"
        export LOG_DIR="$0/worker"
        printf '%s\n' "bootstrap.servers=$2" listeners=http://127.0.0.1:0 offset.storage.file.filename=offsets \
          {key,value}.converter=StringConverter > worker.properties
        printf '%s\n' name=out connector.class=FileStreamSink topics=t > sink.properties
        echo record | "$1/kafka-console-producer.sh" --bootstrap-server "$2" --topic t
        mkfifo pipe
        true < pipe &
        exec 3> pipe
        wait
        "$1/connect-standalone.sh" worker.properties sink.properties >&3 &
        until grep -qs 'Broken pipe' worker/*.log || [ $SECONDS -gt 30 ]; do sleep 0.05; done
        kill $!
        wait
        cat worker/*.log >&2
        "$1/kafka-console-consumer.sh" --bootstrap-server "$2" --topic t --group connect-out --from-beginning --max-messages 1 --timeout-ms 20000
        """;

    [Fact]
    public async Task A_file_sink_does_not_commit_a_record_that_it_cannot_write_to_standard_output()
    {
        using var folder = new DataFolder();
        await using var server = await ServerProcess.StartAsync(Distribution.Barnabas, folder);
        var tools = Path.GetDirectoryName(Distribution.Barnabas.Tool("connect-standalone"))!;
        var run = await Command.RunAsync("bash", ["-ec", Script, folder.Path, tools, server.Bootstrap]);
        Assert.Contains("Broken pipe", run.EnsureSuccess().Error, StringComparison.Ordinal);
        Assert.Equal("record\n", run.Output);
    }
}
