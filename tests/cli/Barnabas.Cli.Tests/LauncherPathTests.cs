using Barnabas.Tests.Support.Processes;

namespace Barnabas.Cli.Tests;

/// <summary>Runs the launchers with a stub executable, and with a readlink that has no options, as before macOS 12.3.</summary>
public sealed class LauncherPathTests : IDisposable
{
    private const string Setup = """
        cd "$0"
        mkdir -p 'v 1/libexec/console' path/bin elsewhere
        cp -R "$1/bin" 'v 1/'
        printf '#!/bin/sh\necho "$BARNABAS_HOME"\n' > 'v 1/libexec/barnabas'
        printf '#!/bin/sh\n[ $# = 1 ] && exec %s "$1"\n' "$(command -v readlink)" > path/readlink
        chmod +x 'v 1/libexec/barnabas' path/readlink
        PATH=$PWD/path:$PATH
        ln -s 'v 1' kafka
        ln -s ../../kafka/bin/kafka-topics.sh "$PWD/kafka/bin/barnabas" path/bin/
        ln -s path/bin merged
        ln -s ../kafka/bin elsewhere/bin

        """;

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("$PWD/kafka/bin/kafka-topics.sh", "kafka")]
    [InlineData("cd kafka; bin/kafka-topics.sh", "kafka")]
    [InlineData("cd kafka/bin; sh kafka-topics.sh", "kafka")]
    [InlineData("cd kafka; rm ../kafka; ./bin/barnabas", "v 1")]
    [InlineData("path/bin/kafka-topics.sh", "kafka")]
    [InlineData("path/bin/barnabas", "kafka")]
    [InlineData("merged/kafka-topics.sh", "v 1")]
    [InlineData("$PWD/elsewhere/bin/kafka-topics", "v 1")]
    public async Task A_launcher_finds_its_installation_and_keeps_a_link_to_it(string command, string home) =>
        Assert.EndsWith($"{_directory}/{home}\n", (await RunAsync(command)).EnsureSuccess().Output, StringComparison.Ordinal);

    [Fact]
    public async Task A_daemon_whose_output_file_cannot_be_written_fails_to_start()
    {
        var result = await RunAsync("mkdir kafkaServer.out; LOG_DIR=. kafka/bin/kafka-server-start.sh -daemon server.properties");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("kafkaServer.out", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kafka-server-start.sh -daemon", "kafkaServer.out")]
    [InlineData("kafka-run-class.sh -daemon kafka.Kafka", "kafka-run-class.out")]
    [InlineData("kafka-run-class.sh -name one -loggc -daemon kafka.Kafka", "one.out")]
    public async Task A_daemon_survives_a_hangup_that_arrives_before_nohup_runs(string command, string output)
    {
        var result = await RunAsync(
            $"""
            printf '#!/bin/sh\nkill -HUP $$\nexec "$@"\n' > path/nohup
            chmod +x path/nohup
            LOG_DIR=. kafka/bin/{command} server.properties > /dev/null
            timeout 30 sh -c 'until grep -s kafka {output}; do sleep 0.05; done'
            """
        );
        Assert.EndsWith("/kafka\n", result.EnsureSuccess().Output, StringComparison.Ordinal);
    }

    private Task<CommandResult> RunAsync(string command) => Command.RunAsync("sh", ["-ec", Setup + command, _directory, Repository.Root]);
}
