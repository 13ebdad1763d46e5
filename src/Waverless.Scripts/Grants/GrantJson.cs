using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Cluster;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Grants;

/// <summary>The host's JSON settings, changed so that values match the declarations of grants.</summary>
[RequiresUnreferencedCode(GrantBinder.ReflectionWarning)]
[RequiresDynamicCode(GrantBinder.ReflectionWarning)]
internal sealed class GrantJson
{
    public GrantJson(IServiceProvider services)
    {
        // Grants are bound before the node starts and reads these settings.
        services.GetRequiredService<RequestSettings>().UseConfigured();
        var host = services.GetRequiredService<HostJson>().Options ?? JsonSerializerOptions.Web;
        Output = new(host)
        {
            TypeInfoResolver = JsonTypeInfoResolver.Combine(
                host.TypeInfoResolver,
                JsonSerializer.IsReflectionEnabledByDefault
                    ? new DefaultJsonTypeInfoResolver()
                    : new TrimmedJsonResolver()
            ),
            IncludeFields = true,
            WriteIndented = false,
            DefaultIgnoreCondition = JsonIgnoreCondition.Never,
            NumberHandling = JsonNumberHandling.Strict,
            ReferenceHandler =
                host.ReferenceHandler == ReferenceHandler.IgnoreCycles
                    ? host.ReferenceHandler
                    : null,
        };
        Input = new(Output)
        {
            AllowDuplicateProperties = false,
            AllowOutOfOrderMetadataProperties = true,
            ReferenceHandler = null,
        };
        Output.MakeReadOnly();
        Input.MakeReadOnly();
    }

    public JsonSerializerOptions Input { get; }

    public JsonSerializerOptions Output { get; }
}
