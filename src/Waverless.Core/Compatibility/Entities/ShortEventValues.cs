using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Compatibility;

/// <summary>Omits large values and entities from key events, as earlier levels do.</summary>
internal sealed class ShortEventValues(Behaviors behaviors) : IShortValues
{
    public bool AppliesTo(DeployedFunction function) =>
        !(function.Manifest.TakesEntity ? behaviors.StrictEntities : behaviors.CompleteReads);
}
