using Waverless.Compatibility;
using Waverless.Hosting;

namespace Waverless.AspNetCore.Compatibility;

/// <summary>Selects the rules for endpoints at a host's level of defaults.</summary>
internal static class WebAdapters
{
    public static IStartupRules DeclarationRulesOf(Behaviors behaviors) =>
        behaviors.StrictEndpoints ? new StrictStart() : new LenientStart(behaviors.Traps);
}
