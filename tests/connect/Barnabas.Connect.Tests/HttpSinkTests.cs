using System.Collections.Concurrent;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Tests;

/// <summary>The HTTP sink on a real server, fed by the file source.</summary>
public sealed class HttpSinkTests
{
    [Fact]
    public async Task Each_record_is_a_request_with_headers_and_a_token()
    {
        await using var hook = await HttpPeer.StartAsync(_ => new(200, ""));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, "one", "two");
        await worker.CreateAsync("sink", Sink(hook, ("headers", "X-A: 1|Content-Type: text/x-line"), ("auth.type", "bearer"), ("bearer.token", "abc")));
        await AwaitBodiesAsync(hook, "one", "two");
        Assert.All(hook.Requests, request =>
            Assert.Equal(
                ("POST", "/hook/lines", "1", "text/x-line", "Bearer abc"),
                (request.Method, request.Path, request.Headers["X-A"], request.Headers["Content-Type"], request.Headers["Authorization"])
            )
        );
    }

    [Fact]
    public async Task Records_are_batched_into_a_JSON_array_up_to_the_batch_size()
    {
        await using var hook = await HttpPeer.StartAsync(_ => new(204, ""));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, "a", "b", "c", "d", "e");
        await worker.ReadAsync("lines", 5);
        await worker.CreateAsync("sink", Sink(hook, ("batch.max.size", "3"), ("batch.json.as.array", "true"), ("request.method", "PUT")));
        await AwaitBodiesAsync(hook, """["a","b","c"]""", """["d","e"]""");
        Assert.All(hook.Requests, request => Assert.Equal(("PUT", "application/json"), (request.Method, request.Headers["Content-Type"])));
    }

    [Fact]
    public async Task A_failed_request_is_retried_and_accepted_records_are_not_resent()
    {
        var attempts = 0;
        await using var hook = await HttpPeer.StartAsync(request => new(request.Body == "b" && Interlocked.Increment(ref attempts) <= 2 ? 500 : 200, ""));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, "a", "b", "c");
        await worker.CreateAsync("sink", Sink(hook));
        await AwaitBodiesAsync(hook, "a", "b", "b", "b", "c");
    }

    [Fact]
    public async Task A_rejected_record_goes_to_the_dead_letter_queue_and_the_task_continues()
    {
        await using var hook = await HttpPeer.StartAsync(request => new(request.Body == "bad" ? 422 : 200, "no such thing"));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, "a", "bad", "c");
        await worker.CreateAsync(
            "sink",
            Sink(hook, ("errors.tolerance", "all"), ("errors.deadletterqueue.topic.name", "dead"), ("errors.deadletterqueue.topic.replication.factor", "1"))
        );
        Assert.Equal(["bad"], await worker.ReadAsync("dead", 1));
        await AwaitBodiesAsync(hook, "a", "bad", "c");
    }

    [Fact]
    public async Task Without_error_tolerance_a_rejected_request_fails_the_task_with_the_response()
    {
        await using var hook = await HttpPeer.StartAsync(_ => new(400, "no such thing"));
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await FeedAsync(worker, "a");
        await worker.CreateAsync("sink", Sink(hook));
        await worker.AwaitFailureAsync("sink", "did not accept 1 record(s): the response was 400 Bad Request: no such thing");
    }

    [Fact]
    public async Task A_restarted_task_does_not_resend_the_records_that_were_accepted_before_it_failed()
    {
        var status = 400;
        await using var hook = await HttpPeer.StartAsync(request => new(request.Body == "c" ? Interlocked.Exchange(ref status, 200) : 200, ""));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, "a", "b", "c", "d");
        await worker.ReadAsync("lines", 4);
        await worker.CreateAsync("sink", Sink(hook, ("task.restart.backoff.ms", "100")));
        await AwaitBodiesAsync(hook, "a", "b", "c", "c", "d");
    }

    [Fact]
    public async Task A_slow_sink_pauses_and_commits_in_the_middle_of_a_batch()
    {
        using var fast = new ManualResetEventSlim();
        var lines = Enumerable.Range(0, 300).Select(index => $"{index}").ToArray();
        await using var hook = await HttpPeer.StartAsync(_ => new(fast.Wait(500, TestContext.Current.CancellationToken) ? 200 : 202, ""));
        await using var worker = await TestWorker.StartAsync();
        await FeedAsync(worker, lines);
        await worker.ReadAsync("lines", lines.Length);
        await worker.CreateAsync("sink", Sink(hook));
        await TestWorker.AwaitAsync("the first request", () => Task.FromResult(!hook.Requests.IsEmpty));
        await worker.SendAsync(HttpMethod.Put, "/connectors/sink/pause");
        await worker.AwaitStateAsync("sink", "PAUSED");
        await TestWorker.AwaitAsync("the sent records are committed", async () =>
            hook.Requests.Count
            == (int?)(await worker.GetAsync("/connectors/sink/offsets")).Body!["offsets"]!.AsArray().FirstOrDefault()?["offset"]!["kafka_offset"]
        );
        Assert.InRange(hook.Requests.Count, 1, lines.Length - 1);

        fast.Set();
        await worker.SendAsync(HttpMethod.Put, "/connectors/sink/resume");
        await AwaitBodiesAsync(hook, lines);
    }

    [Fact]
    public async Task A_login_in_the_proxy_address_is_used()
    {
        await using var proxy = await HttpPeer.StartAsync(request =>
            request.Headers.ContainsKey("Proxy-Authorization") ? new(200, "") : new(407, "") { Headers = { ["Proxy-Authenticate"] = "Basic realm=\"proxy\"" } }
        );
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await FeedAsync(worker, "a");
        await worker.CreateAsync("sink", Sink(proxy, ("http.proxy.host", "http://user:p%40ss@127.0.0.1"), ("http.proxy.port", $"{new Uri(proxy.Url).Port}")));
        await AwaitBodiesAsync(proxy, "a", "a");
        Assert.Equal($"Basic {Convert.ToBase64String("user:p@ss"u8)}", proxy.Requests.Last().Headers["Proxy-Authorization"]);
    }

    [Fact]
    public async Task A_CA_file_without_a_PEM_certificate_fails_the_task()
    {
        await using var hook = await HttpPeer.StartAsync(_ => new(200, ""));
        await using var worker = await TestWorker.StartAsync(isDistributed: false);
        await FeedAsync(worker, "a");
        await worker.CreateAsync("sink", Sink(hook, ("ssl.ca.location", Path.Combine(worker.Folder, "in.txt"))));
        await worker.AwaitFailureAsync("sink", "contains no PEM certificate");
    }

    private static async Task FeedAsync(TestWorker worker, params string[] lines)
    {
        var file = Path.Combine(worker.Folder, "in.txt");
        await System.IO.File.WriteAllLinesAsync(file, lines, TestContext.Current.CancellationToken);
        await worker.CreateAsync(
            "lines",
            ("connector.class", "FileStreamSource"),
            ("file", file),
            ("topic", "lines"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter")
        );
    }

    private static (string, string)[] Sink(HttpPeer hook, params (string, string)[] more) =>
        [
            ("connector.class", "io.confluent.connect.http.HttpSinkConnector"),
            ("http.api.url", hook.Url + "hook/${topic}"),
            ("topics", "lines"),
            ("retry.backoff.ms", "10"),
            ("value.converter", "org.apache.kafka.connect.storage.StringConverter"),
            .. more,
        ];

    private static async Task AwaitBodiesAsync(HttpPeer hook, params string[] bodies)
    {
        await TestWorker.AwaitAsync($"{bodies.Length} requests were made", () => Task.FromResult(hook.Requests.Count >= bodies.Length));
        Assert.Equal(bodies, hook.Requests.Select(request => request.Body));
    }
}
