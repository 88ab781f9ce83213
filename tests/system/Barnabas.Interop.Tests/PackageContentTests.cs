namespace Barnabas.Interop.Tests;

/// <summary>Checks the licenses, the console and the documented files in the packages.</summary>
public sealed class PackageContentTests
{
    [Theory]
    [InlineData("tar -xzf $packages/barnabas-*-linux-x64.tar.gz --strip-components=1", ".")]
    [InlineData("dpkg-deb -x $packages/barnabas_*_amd64.deb .", "usr/share/doc/barnabas")]
    [InlineData("python3 -m zipfile -e $packages/barnabas.[0-9]*.nupkg .", "tools/net11.0/any")]
    public async Task A_package_contains_the_console_and_the_license_of_every_dependency(string unpack, string noticeDirectory)
    {
        var missing = await IsolatedShell.RunAsync(
            $"""
            {unpack}
            find . -path '*/libexec/console/index.html' | grep -q . || echo console
            dependencies=$(grep -rhoP --include=barnabas.deps.json '"path": "\K[^/]+')
            cd {noticeDirectory}
            for name in $dependencies MudBlazor SQLite 'Microsoft.NETCore.App.Runtime.*'; do grep -qi "^$name " NOTICE || echo $name; done
            for file in $(grep '^  licenses/' NOTICE); do [ -s $file ] || echo $file; done
            grep -rq zlib-ng licenses || echo 'the notices of the runtime'
            """
        );
        Assert.Equal("", missing);
    }

    [Fact]
    public async Task The_archive_contains_the_deployment_files_and_samples_that_its_manual_names()
    {
        var missing = await IsolatedShell.RunAsync(
            """
            tar -xzf $packages/barnabas-*-linux-x64.tar.gz --strip-components=1
            named=$(grep -ohP '(`| |\(|\.\./)\K(deploy|samples|templates)/[\w./-]*\w(?=[`) ]|$)' README.md docs/*.md)
            for path in $named share/java/kafka; do [ -e $path ] || echo $path; done
            """
        );
        Assert.Equal("", missing);
    }

    [Fact]
    public async Task The_READMEs_of_the_archive_need_no_checkout_and_their_links_resolve()
    {
        var problems = await IsolatedShell.RunAsync(
            """
            tar -xzf $packages/barnabas-*-linux-x64.tar.gz --strip-components=1
            grep -E 'test\.sh|11 SDK|clone|<!--' README.md README.ko.md || true
            for path in $(grep -ohP '\]\(\K[^)#:]+(?=[)#])' README.md README.ko.md); do [ -e $path ] || echo $path; done
            """
        );
        Assert.Equal("", problems);
    }

    [Theory]
    [InlineData("<license type='expression'>MIT</license>", "lib/a.dll", true)]
    [InlineData("<license type='expression'>MIT</license>", "runtimes/linux-x64/native/a.so", false)]
    [InlineData("<license type='expression'>SSPL-1.0</license>", "lib/a.dll", false)]
    [InlineData("<license type='file'>EULA.txt</license>", "EULA.txt", false)]
    [InlineData("", "lib/a.dll", false)]
    public async Task Packaging_accepts_a_dependency_only_if_its_license_is_known(string license, string file, bool isKnown)
    {
        Assert.SkipUnless(Command.IsInstalled("python3"), "python3 is not installed");
        using var folder = new DataFolder();
        Write($"example/1.0/{file}", "");
        Write("example/1.0/example.nuspec", $"<package><metadata><id>Example</id><version>1.0</version><authors>Anna</authors>{license}</metadata></package>");
        var assets = Write(
            "assets.json",
            $$"""{ "libraries": { "Example/1.0": { "type": "package" } }, "packageFolders": { "{{folder.Path}}": {} }, "project": { "frameworks": {} } }"""
        );

        var result = await Command.RunAsync("python3", [Path.Combine(Distribution.Checkout, "tools", "licenses", "collect.py"), folder.Path, assets]);

        Assert.Equal(isKnown ? 0 : 1, result.ExitCode);
        if (isKnown)
            Assert.Matches(@"^Copyright Anna\s+Permission is", await File.ReadAllTextAsync(Path.Combine(folder.Path, "licenses/Example-1.0/LICENSE.txt")));
        else
            Assert.Matches("^Example .*unknown license", result.Error);

        string Write(string name, string text)
        {
            var path = Path.Combine(folder.Path, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
            return path;
        }
    }
}
