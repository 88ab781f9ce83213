using System.Reflection.PortableExecutable;

namespace Barnabas.Interop.Tests;

/// <summary>Runs the launcher's build steps with the real SDK, in a checkout whose program only prints its first argument.</summary>
public sealed class LauncherTests : IDisposable
{
    private readonly string _home = Directory.CreateTempSubdirectory("barnabas-launcher-").FullName;

    public LauncherTests()
    {
        string[] files =
        [
            "bin/barnabas",
            "global.json",
            "release.globalconfig",
            "Directory.Build.props",
            "src/Directory.Build.props",
            "tools/checkout/build.sh",
            "tools/checkout/lock.sh",
            "tools/checkout/precompile.sh",
            "tools/compiler-settings.sh",
            "tools/precompile/Precompile.csproj",
        ];
        foreach (var file in files)
            File.Copy(Path.Combine(Distribution.Checkout, file), NewFile(file));
        File.WriteAllText(
            NewFile("src/cli/Barnabas.Cli/Barnabas.Cli.csproj"),
            """<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><OutputType>Exe</OutputType><AssemblyName>barnabas</AssemblyName></PropertyGroup></Project>"""
        );
        File.WriteAllText(NewFile("src/cli/Barnabas.Cli/Program.cs"), "Console.Write(args[0]);");
        File.WriteAllText(NewFile("stubs/nice"), "#!/bin/sh\nshift 2\nexec \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(PathOf("stubs/nice"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        Directory.CreateDirectory(PathOf("samples/fms"));
        Directory.CreateDirectory(PathOf("libexec/console"));
    }

    [Fact]
    [LongScenario]
    public async Task A_server_starts_before_precompilation_which_a_later_command_resumes()
    {
        // Holding the lock keeps the first precompilation from starting, as if it had been interrupted.
        await File.WriteAllTextAsync(NewFile(".build/cli/precompile/lock/pid"), $"{Environment.ProcessId}");
        Assert.Equal("start", (await RunAsync("start")).Output);
        Assert.Equal("topics", (await RunAsync("topics")).Output);
        Assert.False(IsPrecompiled());

        Directory.Delete(PathOf(".build/cli/precompile/lock"), recursive: true);
        Assert.Equal("", (await RunAsync("topics")).Error);
        await WaitForPrecompilationAsync();
        Assert.True(IsPrecompiled());
        Assert.Equal("topics", (await RunAsync("topics")).Output);

        await File.WriteAllTextAsync(PathOf("src/cli/Barnabas.Cli/Program.cs"), """Console.Write("new " + args[0]);""");
        Assert.Equal("new topics", (await RunAsync("topics")).Output);
        Assert.True(IsPrecompiled());
    }

    [Fact]
    public async Task A_failed_precompilation_leaves_a_working_program_and_is_retried_by_the_next_server()
    {
        var project = PathOf("tools/precompile/Precompile.csproj");
        File.Move(project, project + ".hidden");
        var first = await RunAsync("topics");
        Assert.Equal("topics", first.Output);
        Assert.Contains("precompilation failed", first.Error, StringComparison.Ordinal);
        Assert.Equal("", (await RunAsync("topics")).Error);

        File.Move(project + ".hidden", project);
        Assert.Contains("precompilation failed", (await RunAsync("start")).Error, StringComparison.Ordinal);
        await WaitForPrecompilationAsync();
        Assert.True(IsPrecompiled());
    }

    public void Dispose() => Directory.Delete(_home, recursive: true);

    // At the lowest priority, the precompilation would get almost no CPU time while other tests run. The stub of nice keeps the priority.
    private async Task<CommandResult> RunAsync(string command)
    {
        var environment = new Dictionary<string, string>
        {
            ["BARNABAS_BUILD_IN_PLACE"] = "",
            ["PATH"] = $"{PathOf("stubs")}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        return (await Command.RunAsync(PathOf("bin/barnabas"), [command], environment: environment, timeout: TimeSpan.FromMinutes(3))).EnsureSuccess();
    }

    private async Task WaitForPrecompilationAsync()
    {
        while (File.Exists(PathOf(".build/cli/current/precompile")) || Directory.Exists(PathOf(".build/cli/precompile/lock")))
            await Task.Delay(TimeSpan.FromMilliseconds(100), TestContext.Current.CancellationToken);
    }

    private bool IsPrecompiled()
    {
        using var assembly = new PEReader(File.OpenRead(PathOf(".build/cli/current/barnabas.dll")));
        return assembly.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size > 0;
    }

    private string PathOf(string file) => Path.Combine(_home, file);

    private string NewFile(string file)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!);
        return PathOf(file);
    }
}
