using Barnabas.Client.Admin;
using Barnabas.Protocol.Features;

namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Upgrades metadata.version under load, in one step or in several. At the latest version, it also upgrades the other features.</summary>
internal static class FeatureUpgrade
{
    private static short LatestLevel => MetadataVersion.LatestProduction.Level;

    internal static bool IsPossible(OperatorSession session) => session.Image.Features.MetadataVersion < LatestLevel;

    internal static async Task RunAsync(OperatorSession session)
    {
        var level = session.Random.OneIn(2) ? LatestLevel : (short)session.Random.Next(session.Image.Features.MetadataVersion + 1, LatestLevel + 1);
        await UpgradeAsync(session, MetadataVersion.FeatureName, level);
        if (level < LatestLevel)
            return;
        foreach (var feature in Feature.All.Where(feature => feature.Name != "kraft.version"))
        {
            if (session.Image.Features.Level(feature.Name) < feature.LatestProduction)
                await UpgradeAsync(session, feature.Name, feature.LatestProduction);
        }
    }

    private static async Task UpgradeAsync(OperatorSession session, string feature, short level)
    {
        await session.RetryAsync($"upgrade {feature} to {level}", async () =>
        {
            var results = await session.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { [feature] = new(level, FeatureUpgradeType.Upgrade) });
            if (results[feature].Error is { } error)
                throw error;
        });
        await session.RequireOnAllBrokersAsync($"The upgrade of {feature}", image => image.Features.Level(feature) == level);
    }
}
