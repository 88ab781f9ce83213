using System.Text.RegularExpressions;
using System.Xml.Linq;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Architecture.Tests;

/// <summary>Tests for the release number and for <c>src/BuildVersion.targets</c>.</summary>
public sealed partial class VersionTests : IDisposable
{
    private static readonly string s_release = XDocument.Load(Path.Combine(Repository.Root, "Directory.Build.props")).Descendants("Version").Single().Value;
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-version-").FullName;

    [Theory]
    [InlineData("CHANGELOG.md")]
    [InlineData("Dockerfile")]
    [InlineData("deploy/container/compose.yaml")]
    [InlineData("deploy/helm/barnabas/Chart.yaml")]
    [InlineData("deploy/helm/barnabas/values.yaml")]
    [InlineData("deploy/kubernetes/kustomization.yaml")]
    [InlineData("docs/container.md")]
    [InlineData("samples/pipeline/compose.yaml")]
    [InlineData("templates/app/Example.Shop.csproj")]
    [InlineData("templates/connector/Example.Counter.csproj")]
    [InlineData("templates/streams/Example.Judge.csproj")]
    public void Files_that_name_a_release_name_the_current_one(string file) =>
        Assert.Equal([s_release], NamedRelease().Matches(File.ReadAllText(Path.Combine(Repository.Root, file))).Select(match => match.Value).Distinct());

    [Fact]
    public async Task The_version_follows_the_commit_time_in_a_checkout_a_shallow_clone_and_a_source_archive()
    {
        Assert.SkipUnless(Command.IsInstalled("git"), "git is not installed");
        var script = $$"""
            set -e
            unset SOURCE_DATE_EPOCH
            export GIT_CONFIG_GLOBAL=/dev/null
            cd '{{_directory}}'
            mkdir -p checkout/src && cd checkout
            cp '{{Repository.Root}}'/{.gitattributes,CHANGELOG.md} .
            cp '{{Repository.Root}}/src/BuildVersion.targets' src/
            echo '$Format:%ct %H$' > src/archived-commit.txt
            version() { dotnet msbuild "$1/src/BuildVersion.targets" -p:Version=1.2.3 -t:StampBuildVersion -getProperty:InformationalVersion; }
            commit() { GIT_COMMITTER_DATE=$1 git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test; }
            git init -q && git add . && commit 2026-01-01T00:00:09Z
            version .
            commit 2026-01-01T09:01:40+09:00
            version .
            git clone -q --depth 1 "file://$PWD" ../shallow
            version ../shallow
            # These copies are inside the checkout, whose later commit must not affect them.
            git archive --prefix=archive/ HEAD | tar -x
            git log --format=%H | cut -c1-8
            commit 2027-01-01T00:00:00Z
            version archive
            mkdir copy && cp -R src CHANGELOG.md copy/ && TZ=UTC touch -t 202601010010.00 copy/CHANGELOG.md
            version copy
            """;
        var lines = (await Command.RunAsync("bash", ["-c", script])).EnsureSuccess().Lines;
        var (second, first) = (lines[3], lines[4]);
        Assert.Equal([$"1.2.3.9+{first}", $"1.2.3.100+{second}", $"1.2.3.100+{second}", second, first, $"1.2.3.100+{second}", "1.2.3.600+unknown"], lines);
    }

    [Fact]
    public async Task The_version_of_the_NuGet_packages_is_ordered_and_is_a_valid_assembly_version()
    {
        var targets = Path.Combine(Repository.Root, "src", "BuildVersion.targets");
        var start = long.Parse(XDocument.Load(targets).Descendants("CycleStart").Single().Value, System.Globalization.CultureInfo.InvariantCulture);
        List<string> versions = [];
        foreach (var seconds in (long[])[1799, 1_000_000_000])
        {
            string[] arguments =
            [
                "msbuild",
                targets,
                "-p:Version=1.2.3",
                $"-p:SOURCE_DATE_EPOCH={start + seconds}",
                "-t:GetBuildVersion",
                "-getProperty:BuildPackageVersion",
            ];
            versions.AddRange((await Command.RunAsync("dotnet", arguments)).EnsureSuccess().Lines);
        }

        Assert.Equal(["1.2.3.2", "1.2.3.65534"], versions);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    // An image tag, a package reference or the changelog's first heading.
    [GeneratedRegex("""(?<=barnabas:|newTag: |[vV]ersion: |"Barnabas[\w.]*" Version="|\A(?:(?!\n## )[\s\S])*\n## )\d+\.\d+\.\d+""")]
    private static partial Regex NamedRelease();
}
