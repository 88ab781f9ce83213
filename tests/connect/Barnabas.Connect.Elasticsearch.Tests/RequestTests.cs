using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using static Barnabas.Connect.Elasticsearch.Tests.SinkScenario;

namespace Barnabas.Connect.Elasticsearch.Tests;

/// <summary>Failures of whole requests, and the connection's settings.</summary>
public sealed class RequestTests
{
    [Fact]
    public async Task No_failure_of_a_whole_request_skips_or_commits_a_record()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        await using var elsewhere = await SearchRelay.StartAsync();
        scenario.Relay.Location = $"{elsewhere.Url}/_bulk";
        (int Status, string Body, string Reason)[] failures =
        [
            (400, $"{SearchModel.Error(400, "mapper_parsing_exception", "failed to parse field [n]")}", "400 mapper_parsing_exception"),
            (401, "Unauthorized", "401 Unauthorized"),
            (403, """{"error":"no permission"}""", "no permission"),
            (307, "", "redirect 307"),
            (413, "", "413"),
            (429, "[]", "429"),
            (503, "<html/>", "503"),
            (200, "<html/>", "not that of Elasticsearch"),
            (200, """{"items":[]}""", "0 results for 1 documents"),
            (200, """{"errors":false}""", "not that of Elasticsearch"),
        ];
        await scenario.ProduceAsync("a={'n':1}");
        foreach (var (status, body, reason) in failures)
        {
            scenario.Relay.OnBulk = _ => Task.FromResult((status, body));
            await scenario.ConfigureAsync(
                DeadLetters,
                "behavior.on.malformed.documents=ignore|connection.username=u|connection.password=s3cret|retry.backoff.ms=0"
            );
            await scenario.AwaitReasonAsync(reason);
        }

        Assert.Equal(0, await scenario.CommittedAsync());
        Assert.Empty(elsewhere.Requests);
        scenario.Relay.OnBulk = null;
        await scenario.AwaitCountsAsync(delivered: 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_request_that_is_too_large_or_too_slow_is_split(bool timesOut)
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        var released = new TaskCompletionSource<(int, string)>();
        scenario.Relay.OnBulk = request =>
            SearchModel.ItemsOf(request.Body).Count() <= 10 ? scenario.Relay.ForwardAsync(request)
            : timesOut ? released.Task
            : Task.FromResult((413, ""));
        await scenario.ProduceAsync(Enumerable.Range(0, 30).Select(n => $"k{n}={{'n':{n}}}"));
        await scenario.ConfigureAsync("read.timeout.ms=300");
        await scenario.AwaitCommitAsync(30);
        released.SetResult((504, ""));
        Assert.Equal(30, (await scenario.ReadAsync()).Count);
    }

    [Fact]
    public async Task A_document_that_alone_is_too_large_is_dead_lettered()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        scenario.Relay.OnBulk = request => request.Body.Length > 1 << 20 ? Task.FromResult((413, "")) : scenario.Relay.ForwardAsync(request);
        // The sink escapes this character in six bytes, so the record stays below the limit of the broker.
        await scenario.ProduceAsync($"a={{'text':'{new string('\u007f', 200_000)}'}}", "b={'n':1}");
        await scenario.ConfigureAsync(DeadLetters);
        await scenario.AwaitCountsAsync(delivered: 1, deadLettered: 1);
    }

    [Fact]
    public async Task An_explicit_retry_limit_fails_the_task_without_committing_past_the_failed_item()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        scenario.Relay.OnBulk = request =>
            request.Body.Contains("\"b\"", StringComparison.Ordinal) ? Task.FromResult((500, "")) : scenario.Relay.ForwardAsync(request);
        await scenario.ProduceAsync("a={'n':1}", "b={'n':2}", "c={'n':3}");
        await scenario.ConfigureAsync(DeadLetters, "max.retries=2|bulk.size.bytes=1");
        Assert.Contains("max.retries", await scenario.AwaitFailureAsync(), StringComparison.Ordinal);
        await scenario.AwaitCommitAsync(1);
        Assert.Equal(2 + 3, scenario.Relay.Requests.Count(request => request.IsBulk));
    }

    [Fact]
    public async Task The_next_URL_takes_over_with_its_path_and_login()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        await using var broken = await SearchRelay.StartAsync();
        broken.OnBulk = _ => Task.FromResult((502, ""));
        scenario.Relay.OnBulk = request => scenario.Relay.ForwardAsync(request with { Path = request.Path["search/".Length..] });
        await scenario.ProduceAsync("a={'n':1}");
        await scenario.ConfigureAsync($"connection.url={broken.Url},u:p%40ss@{new Uri(scenario.Relay.Url).Authority}/search/|schema.ignore=true");
        await scenario.AwaitCommitAsync(1);
        Assert.Null(Assert.Single(broken.Requests).Authorization);
        Assert.Equal($"Basic {Convert.ToBase64String("u:p@ss"u8)}", Assert.Single(scenario.Relay.Requests).Authorization);
    }

    [Fact]
    public async Task Every_request_has_the_API_key()
    {
        await using var scenario = await StartAsync(await SearchRelay.StartAsync());
        await scenario.ProduceAsync("a={'n':1}");
        await scenario.ConfigureAsync("connection.api.key=aWQ6a2V5");
        await scenario.AwaitCommitAsync(1);
        Assert.Equal(["ApiKey aWQ6a2V5"], scenario.Relay.Requests.Select(request => request.Authorization).Distinct());
    }

    [Fact]
    public async Task TLS_verifies_the_server_and_presents_a_client_certificate()
    {
        using var folder = new DataFolder();
        var certificates = new TestCertificates(folder.Path);
        using var server = X509CertificateLoader.LoadPkcs12FromFile(certificates.Server + ".p12", TestCertificates.Password);
        var relay = await SearchRelay.StartAsync(listen: options => options.UseHttps(server, https =>
            {
                https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
                https.ClientCertificateValidation = (client, _, _) => client.Subject.Contains("carol", StringComparison.Ordinal);
            }));
        await using var scenario = await StartAsync(relay);
        await scenario.ProduceAsync("a={'n':1}");
        var keyStore = $"elastic.https.ssl.keystore.location={certificates.Client}.p12|elastic.https.ssl.keystore.password={TestCertificates.Password}";
        await scenario.ConfigureAsync(keyStore);
        await scenario.AwaitReasonAsync("certificate");
        Assert.Empty(relay.Requests);
        await scenario.ConfigureAsync(keyStore, $"elastic.https.ssl.truststore.type=PEM|elastic.https.ssl.truststore.location={certificates.Authority}");
        await scenario.AwaitCountsAsync(delivered: 1);
    }
}
