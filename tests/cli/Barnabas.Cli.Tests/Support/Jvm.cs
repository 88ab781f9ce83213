using Barnabas.Server.Jvm;

namespace Barnabas.Cli.Tests.Support;

/// <summary>Creates JVM options without touching the environment of the test process.</summary>
internal static class Jvm
{
    public static JvmOptions With(string kafkaOpts) => Of("start", ("KAFKA_OPTS", kafkaOpts));

    public static JvmOptions Of(string command, params (string Name, string Value)[] variables) =>
        JvmOptions.Parse(command, variables.ToDictionary().GetValueOrDefault, File.ReadAllText);

    public static JvmOptions WithLoginFile(TemporaryFile file, string more = "") => With($"-Djava.security.auth.login.config={file.Path} {more}");
}
