using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting.Cluster;

/// <summary>Decides whether the host's JSON options apply to functions with their own JSON context.</summary>
internal interface IJsonScope
{
    /// <summary>Adds types for which results and OpenAPI have no other source in a native host.</summary>
    void AddResolvers(JsonSerializerOptions host, IEnumerable<IJsonTypeInfoResolver> resolvers);

    /// <summary>Returns the options for the requests of a function.</summary>
    JsonSerializerOptions OptionsFor(HostJson host, JsonSerializerOptions declared);

    /// <summary>Reports a function that ignores the host's options.</summary>
    void Check(JsonSerializerOptions host, IEnumerable<FunctionRegistration> functions);
}

/// <summary>The host's options apply to all HTTP requests.</summary>
internal sealed class HostJsonScope : IJsonScope
{
    public void AddResolvers(
        JsonSerializerOptions host,
        IEnumerable<IJsonTypeInfoResolver> resolvers
    ) => resolvers.ToList().ForEach(host.TypeInfoResolverChain.Add);

    public JsonSerializerOptions OptionsFor(HostJson host, JsonSerializerOptions declared) =>
        host.OptionsFor(declared);

    public void Check(JsonSerializerOptions host, IEnumerable<FunctionRegistration> functions) { }
}
