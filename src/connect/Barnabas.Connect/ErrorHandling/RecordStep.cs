namespace Barnabas.Connect.ErrorHandling;

/// <summary>Tracks the current processing step of a record for error reports. Call <c>Begin</c> at the start of each step.</summary>
/// <param name="stage">The initial stage.</param>
/// <param name="pluginName">The class that executes the stage.</param>
internal sealed class RecordStep(ErrorStage stage, string pluginName)
{
    public ErrorStage Stage { get; private set; } = stage;

    public string PluginName { get; private set; } = pluginName;

    public void Begin(ErrorStage stage, string pluginName) => (Stage, PluginName) = (stage, pluginName);
}
