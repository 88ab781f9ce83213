using System.Net;
using Barnabas.Protocol.Acls;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Registry;

namespace Barnabas.WebConsole.Tests;

/// <summary>Tests a registry that fails, and users who may not use it.</summary>
public sealed class RegistryFaultTests
{
    [Fact]
    public async Task A_hung_registry_gets_one_request_and_records_are_decoded_after_it_recovers()
    {
        await using var console = await SecuredConsole.StartAsync();
        var recovered = new TaskCompletionSource();
        console.Registry.Gate = recovered.Task;
        foreach (var id in "\u0001\u0002\u0003")
            await console.ProduceAsync("key", $"\0\0\0\0{id}\u0006tea");
        var admin = await console.SignInAsync("admin");
        var (status, text) = await console.SendAsync(admin, "GET", "/api/topics/orders/records?text=tea");
        Assert.Equal(200, status);
        Assert.All(["\"undecoded\":3", "000000000106746561", "did not respond"], part => Assert.Contains(part, text, StringComparison.Ordinal));
        Assert.Single(console.Registry.Requests);

        recovered.SetResult();
        console.Clock.Skip(TimeSpan.FromSeconds(11));
        Assert.Contains("\"value\":\"tea\"", (await console.SendAsync(admin, "GET", "/api/topics/orders/file")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Int64_keys_cause_few_lookups_and_do_not_prevent_decoding_of_values()
    {
        using var registry = new FakeRegistry();
        var decoder = new RecordDecoder(new() { Topic = "t" }, new SchemaLookup(registry.Client), TimeProvider.System);
        for (byte id = 0; id < 200; id++)
            Assert.True((await decoder.DecodeAsync(new(new("t", 0), id, [0, 0, 1, 0, id, 0, 0, 0], null), default)).Key.IsGuess);
        Assert.InRange(registry.Requests.Count, 1, 40);
        Assert.Equal("\"a\"", (await decoder.DecodeAsync(new(new("t", 0), 200, null, [0, 0, 0, 0, 1, 2, 97]), default)).Value.Text);
        Assert.NotNull((await decoder.DecodeAsync(new(new("t", 0), 201, null, [0, 0, 0, 0, 1, 80, 97]), default)).Value.Error);
        Assert.Equal("Avro #1 or Int64", (await decoder.DecodeAsync(new(new("t", 0), 202, null, [0, 0, 0, 0, 1, 4, 97, 98]), default)).Value.Format);
    }

    [Fact]
    public async Task Registry_errors_are_502_and_do_not_contain_its_password()
    {
        await using var console = await SecuredConsole.StartAsync();
        var admin = await console.SignInAsync("admin");
        foreach (var fault in (HttpStatusCode[])[HttpStatusCode.Unauthorized, HttpStatusCode.ServiceUnavailable])
        {
            console.Registry.Status = fault;
            var (status, text) = await console.SendAsync(admin, "GET", "/api/schemas");
            Assert.Equal(502, status);
            Assert.DoesNotContain("registry-pw", text, StringComparison.Ordinal);
            Assert.Equal(200, (await console.SendAsync(admin, "POST", "/api/topics/orders/records", new { value = "plain" })).Status);
        }
    }

    [Fact]
    public async Task WRITE_on_a_topic_allows_only_the_subjects_of_that_topic()
    {
        await using var console = await SecuredConsole.StartAsync();
        await console.AllowAsync("alice", AclOperation.Read, ResourceType.Topic, "orders");
        var alice = await console.SignInAsync("alice");
        Assert.Equal(403, await ProduceAsync("orders-value"));
        await console.AllowAsync("alice", AclOperation.Write, ResourceType.Topic, "orders");
        Assert.Equal((403, 400), (await ProduceAsync("salaries-value"), await ProduceAsync("..")));
        Assert.Empty(console.Registry.Requests);
        Assert.Equal(200, await ProduceAsync("orders-value"));
        Assert.Equal((200, """["orders-value"]"""), await console.SendAsync(alice, "GET", "/api/topics/orders/subjects"));

        async Task<int> ProduceAsync(string subject) =>
            (await console.SendAsync(alice, "POST", "/api/topics/orders/records", new { value = "\"tea\"", valueSchema = new { subject } })).Status;
    }
}
