namespace Barnabas.Interop.Tests;

/// <summary>Tests the release packages without access to this checkout or, except for libraries, the SDK.</summary>
public sealed class PackageTests
{
    private const string Unpack = "tar -xzf $packages/barnabas-*-linux-x64.tar.gz; cd barnabas-*\n";

    private const string RunApplicationTemplate = """
        export HOME=$PWD NUGET_PACKAGES=$PWD/cache
        dotnet tool install barnabas --tool-path tools --add-source $packages > installed 2>&1 || { cat installed; exit 1; }
        export PATH=$PWD/tools:$PATH
        port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])')
        console=http://127.0.0.1:$(python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])')
        barnabas start --port $port --console-listener $console 2> said & await said stop
        grep -o 'barnabas stop' said
        curl -fsS --noproxy '*' --compressed --retry 5 --retry-connrefused $console/ $console/console.js > pages
        dotnet new install $packages/Barnabas.Templates.*.nupkg > installed 2>&1 || { cat installed; exit 1; }
        dotnet new barnabas-app -n Shop > new && cd Shop
        dotnet build -v q -p:RestoreAdditionalProjectSources=$packages > built || { cat built; exit 1; }
        dotnet bin/Debug/net11.0/Shop.dll localhost:$port > ../orders & await ../orders 'order 3'
        cat ../orders

        """;

    [Theory]
    [InlineData("archive")]
    [InlineData("deb")]
    [InlineData("tool")]
    public async Task The_quick_start_of_the_packaged_README_works(string package)
    {
        var output = await IsolatedShell.RunAsync(
            $"package={package}\n"
                + """
                export HOME=$PWD
                tar -xzf $packages/barnabas-*-linux-x64.tar.gz; readme=$(echo $PWD/barnabas-*/README.md)
                case $package in
                  archive) cd barnabas-* ;;
                  deb) dpkg -i $packages/barnabas_*_amd64.deb; readme=/usr/share/doc/barnabas/README.md ;;
                  tool) dotnet tool install barnabas --tool-path tools --source $packages; PATH=$PWD/tools:$PATH ;;
                esac >&2
                sed -n '/^## Quick start/,/ query /s/^    //p' $readme > commands
                case $package in
                  deb) sed -i "s|bin/||; 1c runuser -u barnabas -- env -C / LOG_DIR=/var/log/barnabas $(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/barnabas.service)" commands ;;
                  tool) sed -i -E 's|bin/(kafka-[a-z-]+)\.sh|barnabas \1|; s|bin/||' commands ;;
                esac
                head -n 1 commands | bash > said 2>&1 & await said 'barnabas stop\|Server started'
                tail -n +2 commands | bash -e
                """,
            withDotnet: package == "tool"
        );
        Assert.Matches(@"(?s)^Created topic hello-kafka\.\nhello\n.*hello\W+1\b", output);
    }

    [Fact]
    public async Task An_archive_is_unpacked_and_started_and_all_codecs_work()
    {
        var output = await IsolatedShell.RunAsync(
            Unpack
                + """
                ! command -v dotnet || exit 1
                bin/barnabas start 2> said & await said stop
                bin/kafka-topics.sh --bootstrap-server localhost:9092 --create --topic hello-kafka
                for codec in none gzip snappy lz4 zstd; do
                  echo "by $codec" | bin/kafka-console-producer.sh --bootstrap-server localhost:9092 --topic hello-kafka --compression-codec $codec
                done
                bin/kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic hello-kafka --from-beginning --max-messages 5
                bin/barnabas stop
                wait
                grep -c . said
                """
        );
        Assert.Equal(["Created topic hello-kafka.", "by none", "by gzip", "by snappy", "by lz4", "by zstd"], output.Split('\n')[..6]);
        Assert.EndsWith("\n6\n", output, StringComparison.Ordinal);
    }

    [Fact]
    [LongScenario]
    public async Task A_custom_connector_requires_the_dotnet_runtime_and_reports_if_it_is_missing()
    {
        const string script =
            Unpack
            + """
                mkdir -p plugins/counter
                cp $packages/counter/* plugins/counter/
                bin/barnabas start --connect --plugin-path plugins > said 2>&1 & await said 'stop\|runtime'
                head -n 3 said
                """;
        await BuildCounterAsync();
        Assert.Equal(
            "The connectors in plugins require the .NET runtime: install aspnetcore-runtime-11.0, or set DOTNET_ROOT to its directory\n",
            await IsolatedShell.RunAsync(script)
        );
        var output = await IsolatedShell.RunAsync(
            script
                + """

                curl -s localhost:8083/connector-plugins | grep -o Example.Counter.CounterConnector
                curl -s -H 'Content-Type: application/json' localhost:8083/connectors -d '{"name":"c","config":{"connector.class":"Example.Counter.CounterConnector","topic":"numbers","interval.ms":"20"}}' > created
                bin/kafka-console-consumer.sh --bootstrap-server localhost:9092 --topic numbers --from-beginning --max-messages 2
                bin/barnabas stop
                wait
                """,
            withDotnet: true
        );
        Assert.Contains("\nExample.Counter.CounterConnector\n", output, StringComparison.Ordinal);
        Assert.Contains("\"payload\":2}\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_Connect_guide_table_to_table_walkthrough_works_as_written()
    {
        Assert.SkipUnless(Directory.Exists("/etc/postgresql"), "postgresql is not installed");
        var output = await IsolatedShell.RunAsync(
            Unpack
                + """
                mount -t tmpfs none /run; install -d -o postgres /run/postgresql
                pg_ctlcluster $(ls /etc/postgresql | tail -n 1) main start
                sed -n '/^## Copy a PostgreSQL table/,/^## /s/^    //p' docs/connect.md > walk
                sed '/start --connect/q' walk > begin
                sed '1,/start --connect/d; $d' walk > middle
                . ./begin > said 2>&1
                . ./middle
                tail -n 1 walk > end
                for _ in $(seq 300); do ! . ./end > rows 2>&1 || ! grep -q '2 rows' rows || break; sleep 0.1; done
                cat rows
                """
        );
        Assert.Contains("\"payload\":{\"id\":2,\"name\":\"second\"}", output, StringComparison.Ordinal);
        Assert.Contains("(2 rows)", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_change_data_capture_walkthrough_works_as_written()
    {
        Assert.SkipUnless(Directory.Exists("/etc/postgresql"), "postgresql is not installed");
        var output = await IsolatedShell.RunAsync(
            Unpack
                + """
                mount -t tmpfs none /run; install -d -o postgres /run/postgresql
                pg_ctlcluster $(ls /etc/postgresql | tail -n 1) main start
                sed -n '/config: postgresql/,/^}/p' docs/connect-cdc.md | tail -n +3 > source.json
                sed -n '/config: sink/,/^}/p' docs/connect-cdc.md | tail -n +3 > sink.json
                sed -n '/^```sh$/,/^```$/p' docs/connect-cdc.md | grep -v '^```' > walk
                sed '/start --connect/q' walk > begin
                sed '1,/start --connect/d; $d' walk > middle
                . ./begin > said 2>&1
                . ./middle
                tail -n 1 walk > end
                for _ in $(seq 300); do ! . ./end > rows 2>&1 || ! grep -q paid rows || break; sleep 0.1; done
                tr -d ' ' < rows
                """
        );
        Assert.Contains("1|paid\n3|new\n(2rows)", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Barnabas.Client", "Barnabas.Client.Producer.ProducerOptions", "")]
    [InlineData("Barnabas.EntityFrameworkCore", "Barnabas.EntityFrameworkCore.OutboxOptions", "Client Hosting")]
    [InlineData("Barnabas.Testing", "Barnabas.Testing.TestCluster", "Client Hosting SchemaRegistry Streams Web")]
    [InlineData("Barnabas.Connect.Sdk", "Barnabas.Connect.Sdk.SourceConnector", "Client")]
    [LongScenario]
    public async Task A_NuGet_package_restores_from_a_local_feed_that_contains_only_the_package_and_its_dependencies(
        string package,
        string type,
        string dependencies
    )
    {
        var output = await IsolatedShell.RunAsync(
            $$"""
            export NUGET_PACKAGES=$PWD/cache
            mkdir feed app; cp $packages/{{package}}.[0-9]*.nupkg feed/; cd app
            for name in {{dependencies}}; do cp $packages/Barnabas.$name.[0-9]*.nupkg ../feed/; done
            cat > app.csproj <<'P'
            <Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources></PropertyGroup>
            <ItemGroup><PackageReference Include="{{package}}" Version="*" /></ItemGroup></Project>
            P
            echo 'System.Console.WriteLine(typeof({{type}}));' > Program.cs
            dotnet run
            """,
            withDotnet: true,
            withNetwork: true
        );
        Assert.EndsWith(type + "\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public void No_assembly_is_in_two_packages()
    {
        var assemblies = Directory
            .GetFiles(IsolatedShell.Packages(), "Barnabas.*.nupkg")
            .SelectMany(package =>
            {
                using var archive = System.IO.Compression.ZipFile.OpenRead(package);
                return archive.Entries.Select(entry => entry.FullName).Where(name => name.StartsWith("lib/", StringComparison.Ordinal)).ToList();
            })
            .ToList();
        Assert.Contains("lib/net11.0/Barnabas.Protocol.dll", assemblies);
        Assert.Distinct(assemblies);
    }

    [Fact]
    [LongScenario]
    public async Task The_connector_test_kit_restores_with_its_dependencies_and_runs_the_template()
    {
        var output = await IsolatedShell.RunAsync(
            """
            export NUGET_PACKAGES=$PWD/cache
            mkdir feed app; cp $packages/Barnabas.{Connect.Testing,Connect.Worker,Connect.Sdk,Testing,Client,Hosting,SchemaRegistry,Streams,Web}.[0-9]*.nupkg feed/; cd app
            tar -xzf $packages/barnabas-*-linux-x64.tar.gz --strip-components=3 --wildcards 'barnabas-*/templates/connector/*.cs'
            cat > app.csproj <<'P'
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><Nullable>enable</Nullable></PropertyGroup>
              <PropertyGroup><ImplicitUsings>enable</ImplicitUsings><RestoreAdditionalProjectSources>../feed</RestoreAdditionalProjectSources></PropertyGroup>
              <ItemGroup><PackageReference Include="Barnabas.Connect.Testing" Version="*" /></ItemGroup>
            </Project>
            P
            cat > Program.cs <<'P'
            await using var connect = await Barnabas.Connect.Testing.ConnectorHarness.StartAsync(() => new Example.Counter.CounterConnector());
            await connect.ConfigureAsync(new Dictionary<string, string> { ["topic"] = "numbers", ["interval.ms"] = "10" });
            Console.WriteLine(string.Join(' ', (await connect.ReadValuesAsync("numbers", 3)).Take(3)));
            P
            dotnet run
            """,
            withDotnet: true,
            withNetwork: true
        );
        Assert.EndsWith("1 2 3\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_tool_and_the_application_template_install_from_a_folder_and_a_new_project_runs()
    {
        var output = await IsolatedShell.RunAsync(RunApplicationTemplate + "barnabas stop", withDotnet: true, withNetwork: true);
        Assert.Equal(["barnabas stop", "anna: order 1", "anna: order 2", "anna: order 3"], output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    [LongScenario]
    public async Task The_streams_template_and_the_first_program_of_the_client_guide_run_against_the_tool()
    {
        var output = await IsolatedShell.RunAsync(
            RunApplicationTemplate
                + """
                cd ..
                dotnet new barnabas-streams -n Judge > new && cd Judge
                dotnet build -v q -p:RestoreAdditionalProjectSources=$packages > built || { cat built; exit 1; }
                for topic in machines sensor-data verdicts; do barnabas topics create $topic --bootstrap-server localhost:$port > made; done
                echo '7:press' | barnabas console-producer --bootstrap-server localhost:$port --topic machines --reader-property parse.key=true --reader-property key.separator=:
                dotnet bin/Debug/net11.0/Judge.dll localhost:$port > said & await said 'Processing sensor readings'
                echo '{"deviceId": 7, "sensor1": 95.5, "isFail": false}' | barnabas console-producer --bootstrap-server localhost:$port --topic sensor-data
                barnabas console-consumer --bootstrap-server localhost:$port --topic verdicts --from-beginning --max-messages 1
                cd ../Shop
                # The first program of the client guide, with this node's port.
                tar -xOzf $packages/barnabas-*-linux-x64.tar.gz --wildcards 'barnabas-*/docs/client.md' | awk '/^```/ { fences++; next } fences == 1' | sed "s/localhost:9092/localhost:$port/" > Program.cs
                dotnet build -v q -p:RestoreAdditionalProjectSources=$packages > built || { cat built; exit 1; }
                dotnet bin/Debug/net11.0/Shop.dll
                barnabas console-consumer --bootstrap-server localhost:$port --topic hello-kafka --from-beginning --max-messages 1
                barnabas stop
                """,
            withDotnet: true,
            withNetwork: true
        );
        Assert.Equal(
            ["barnabas stop", "anna: order 1", "anna: order 2", "anna: order 3", "{\"machine\":\"press\",\"status\":\"CRITICAL\",\"average\":95.5}", "value"],
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    [LongScenario]
    public async Task The_client_documentation_examples_run_against_Barnabas_and_Kafka()
    {
        IsolatedShell.Packages();
        using var folder = new DataFolder();
        await using var kafka = Peers.HaveKafka ? await ServerProcess.StartAsync(Distribution.ApacheKafka(), folder) : null;
        var output = await IsolatedShell.RunAsync(
            $"others='{kafka?.Bootstrap}'\n"
                + """
                export HOME=$PWD NUGET_PACKAGES=$PWD/cache
                tar -xzf $packages/barnabas-*-linux-x64.tar.gz; home=$(echo $PWD/barnabas-*-linux-x64)
                port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])')
                $home/bin/barnabas start --port $port 2> said & await said stop
                mkdir app; cd app
                # Wrap each example in a method, with its types in the same namespace.
                python3 - $home/docs/client.md $home/docs/hosting.md > Program.cs <<'P'
                import re, sys
                text = ''.join(open(name).read() for name in sys.argv[1:]).replace('"localhost:9092"', 'Environment.GetEnvironmentVariable("SERVERS")!')
                usings, parts = set(), []
                for block in re.findall(r'```csharp\n(.*?)```', text, re.S):
                    usings |= set(re.findall(r'^using [\w.]+;$', block, re.M)); block = re.sub(r'^using [\w.]+;\n', '', block, flags=re.M)
                    types = re.search(r'^(record|class) ', block, re.M); at = types.start() if types else len(block)
                    parts.append('namespace Example%d { static class Program { public static async Task RunAsync() { %s } } %s }' % (len(parts) + 1, block[:at], block[at:]))
                print('\n'.join(sorted(usings)), 'foreach (var run in new Func<Task>[] { %s }) await run();' % ', '.join('Example%d.Program.RunAsync' % (at + 1) for at in range(len(parts))), *parts, sep='\n')
                P
                cat > app.csproj <<'P'
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><Nullable>enable</Nullable><ImplicitUsings>enable</ImplicitUsings><TreatWarningsAsErrors>true</TreatWarningsAsErrors></PropertyGroup>
                  <ItemGroup><PackageReference Include="Barnabas.Hosting" Version="*" /><PackageReference Include="Microsoft.Extensions.Hosting" Version="11.0.0" /></ItemGroup>
                </Project>
                P
                dotnet build -v q -p:RestoreAdditionalProjectSources=$packages > built || { cat built; exit 1; }
                for servers in localhost:$port $others; do SERVERS=$servers dotnet bin/Debug/net11.0/app.dll | grep -v '^info:\|^warn:\|^  '; done
                """,
            withDotnet: true,
            withNetwork: true
        );
        const string OfOneBroker = """
            orders-0 at offset 0
            billed 5014.90
            1000 invoices, each once
            Topic orders not present in metadata after 1000 ms. No node has responded since .*
            parcel for anna

            """;
        Assert.Matches($"^({OfOneBroker.ReplaceLineEndings("\n")}){{{(kafka is null ? 1 : 2)}}}$", output);
    }

    [Fact]
    [LongScenario]
    public async Task A_Confluent_Kafka_program_runs_with_the_compatibility_package_against_Barnabas_and_Kafka()
    {
        IsolatedShell.Packages();
        using var folder = new DataFolder();
        await using var kafka = Peers.HaveKafka ? await ServerProcess.StartAsync(Distribution.ApacheKafka(), folder) : null;
        var output = await IsolatedShell.RunAsync(
            $"others='{kafka?.Bootstrap}'\n"
                + """
                export HOME=$PWD NUGET_PACKAGES=$PWD/cache
                tar -xzf $packages/barnabas-*-linux-x64.tar.gz; home=$(echo $PWD/barnabas-*-linux-x64)
                port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("", 0)); print(s.getsockname()[1])')
                $home/bin/barnabas start --port $port 2> said & await said stop
                mkdir app; cd app
                cat > Program.cs <<'P'
                using Confluent.Kafka;
                using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = args[0] }).Build();
                var sent = await producer.ProduceAsync("orders", new Message<string, string> { Key = "anna", Value = "a bell" });
                using var consumer = new ConsumerBuilder<string, string>(new ConsumerConfig { BootstrapServers = args[0], GroupId = "shop", AutoOffsetReset = AutoOffsetReset.Earliest }).Build();
                consumer.Subscribe("orders");
                var read = consumer.Consume(TimeSpan.FromSeconds(30));
                Console.WriteLine($"{sent.TopicPartitionOffset}: {read.Message.Key} orders {read.Message.Value}");
                consumer.Close();
                P
                cat > app.csproj <<'P'
                <Project Sdk="Microsoft.NET.Sdk">
                  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net11.0</TargetFramework><Nullable>enable</Nullable><ImplicitUsings>enable</ImplicitUsings><TreatWarningsAsErrors>true</TreatWarningsAsErrors></PropertyGroup>
                  <ItemGroup><PackageReference Include="Barnabas.Confluent" Version="*" /><PackageReference Include="Barnabas.SchemaRegistry" Version="*" /></ItemGroup>
                </Project>
                P
                dotnet build -v q -p:RestoreAdditionalProjectSources=$packages > built || { cat built; exit 1; }
                for servers in localhost:$port $others; do dotnet bin/Debug/net11.0/app.dll $servers; done
                """,
            withDotnet: true,
            withNetwork: true
        );
        Assert.Equal(string.Concat(Enumerable.Repeat("orders [[0]] @0: anna orders a bell\n", kafka is null ? 1 : 2)), output);
    }

    // Builds the template against the distribution's assemblies, as described in docs/connect-plugins.md.
    private static async Task BuildCounterAsync() =>
        await IsolatedShell.RunAsync(
            """
            export HOME=$PWD
            mkdir -p /opt/barnabas; mount -t tmpfs none /opt/barnabas
            tar -xzf $packages/barnabas-*-linux-x64.tar.gz --strip-components=1 -C /opt/barnabas
            dotnet new install /opt/barnabas/templates/connector > installed 2>&1 || { cat installed; exit 1; }
            dotnet new barnabas-connector -n Example.Counter > new
            cd Example.Counter && dotnet publish -v q -o $packages/counter > built || { cat built; exit 1; }
            """,
            withDotnet: true,
            withNetwork: true
        );
}
