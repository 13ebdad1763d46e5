using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts;

/// <summary>Configures the scripts of a host: their languages, grants and limits.</summary>
public sealed class ScriptsBuilder
{
    internal ScriptsBuilder(IServiceCollection services) => Services = services;

    /// <summary>The service collection of the host.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Changes settings after they were read from the configuration.</summary>
    /// <param name="configure">Changes the settings.</param>
    public ScriptsBuilder Configure(Action<ScriptOptions> configure)
    {
        Services.Configure(configure);
        return this;
    }

    /// <summary>Adds a language, unless it was added before.</summary>
    internal ScriptsBuilder AddLanguage<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T
    >()
        where T : class, IScriptLanguage
    {
        Services.TryAddEnumerable(ServiceDescriptor.Singleton<IScriptLanguage, T>());
        return this;
    }
}
