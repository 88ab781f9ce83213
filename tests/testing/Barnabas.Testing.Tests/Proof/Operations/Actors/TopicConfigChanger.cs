using Barnabas.Client.Admin;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Changes topic settings, most often the cleanup policy.</summary>
internal sealed class TopicConfigChanger(OperationsTrial trial) : PeriodicAdmin(trial, "topic-cfg")
{
    protected override Task SendAsync(AdminClient admin)
    {
        var topic = PickTopic();
        var setting = Random.OneIn(3) ? topic.Settings.Single(setting => setting.Name == "cleanup.policy") : Random.Pick(topic.Settings);
        var value = Random.Pick([.. setting.Values.Distinct()]);
        return topic.UseAsync(model =>
        {
            model.Allow(setting.Name, value);
            return SetConfigAsync(admin, new ConfigResource(ConfigResourceType.Topic, topic.Name), setting.Name, value);
        });
    }
}
