using Barnabas.Connect.Cdc.Config;

namespace Barnabas.Connect.Cdc.Tests;

public sealed class TopicNameTests(Servers servers)
{
    private const string Customers = "create table 고객 (id int primary key); insert into 고객 values (1);";
    private const string Orders = "create table 주문 (id int primary key); insert into 주문 values (2);";

    [Theory]
    [InlineData("고객", false, "shop.public.__")]
    [InlineData("고객", true, "shop.public._uace0_uac1d")]
    [InlineData("a_b-é", true, "shop.public.a_u005fb-_u00e9")]
    [InlineData("я", true, "shop.public._u44f")]
    public void A_topic_is_named_as_by_Debezium(string table, bool escapes, string topic) =>
        Assert.Equal(topic, new TopicNames("shop", ".", escapes).Of(new("public", table)));

    [Theory]
    [InlineData("postgres", true)]
    [LongScenarioData("postgres", false)]
    [InlineData("mariadb", false)]
    public async Task A_collision_fails_the_task_and_its_remedy_fills_distinct_topics(string server, bool existsAtStart)
    {
        var database = await servers.CreateAsync(server, Customers + (existsAtStart ? Orders : ""));
        await using var capture = new TestCapture(database, "include.schema.changes=false");
        await capture.RestartAsync();
        if (!existsAtStart)
        {
            await capture.TakeAsync(1);
            await database.QueryAsync(Orders);
        }

        var failure = await capture.FailureAsync();
        Assert.Empty(capture.Records);
        await capture.RestartAsync(failure.Split(' ', ',').Single(word => word.StartsWith("topic.naming.strategy=", StringComparison.Ordinal)));
        await capture.PollUntilAsync(() => capture.Changes.Count(change => change[0] == 'r') == 2);

        Assert.Equal(
            ["_uace0_uac1d {'id':1}", "_uc8fc_ubb38 {'id':2}"],
            capture.Records.Select(record => $"{record.Topic.Split('.')[^1]} {capture.Json(record.Key)}").Distinct().Order(StringComparer.Ordinal)
        );
    }
}
