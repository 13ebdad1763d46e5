using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Compatibility;
using Waverless.Hosting.Cluster;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting;

/// <summary>Before 1.2, a function with its own JSON context ignores the host's options.</summary>
internal sealed class OwnJsonScope(TrapWarnings traps) : IJsonScope
{
    public void AddResolvers(
        JsonSerializerOptions host,
        IEnumerable<IJsonTypeInfoResolver> resolvers
    ) { }

    public JsonSerializerOptions OptionsFor(HostJson host, JsonSerializerOptions declared) =>
        declared;

    public void Check(JsonSerializerOptions host, IEnumerable<FunctionRegistration> functions)
    {
        if (
            traps.IsWatched(nameof(Behaviors.UseHostJson))
            && (
                host.Converters.Count > 0 || host.PropertyNamingPolicy != JsonNamingPolicy.CamelCase
            )
            && functions.FirstOrDefault(one =>
                one.Json is { } own
                && RequestSettings.Describe(host).Except(RequestSettings.Describe(own)).Any()
            )
                is { } function
        )
        {
            traps.Report(
                nameof(Behaviors.UseHostJson),
                $"The function '{function.Address}' ignores the host's JSON options."
            );
        }
    }
}
