using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

/// <summary>
/// Runs in the processes of released tests, and adds the release's settings to hosts that read no
/// environment variables. DOTNET_STARTUP_HOOKS requires this name, without a namespace.
/// </summary>
internal sealed class StartupHook
    : IObserver<DiagnosticListener>,
        IObserver<KeyValuePair<string, object?>>
{
    /// <summary>The environment variable with the settings, which spaces separate.</summary>
    public const string Variable = "RELEASE_SETTINGS";

    public static void Initialize() => DiagnosticListener.AllListeners.Subscribe(new StartupHook());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            value.Subscribe(this);
        }
    }

    public void OnNext(KeyValuePair<string, object?> value) =>
        (value.Value as IHostBuilder)?.ConfigureAppConfiguration(
            (host, configuration) =>
                configuration.AddInMemoryCollection(
                    Environment
                        .GetEnvironmentVariable(Variable)!
                        .Split(' ')
                        .Select(setting => setting.Split('='))
                        .Where(pair => host.Configuration[pair[0]] is null)
                        .ToDictionary(pair => pair[0], string? (pair) => pair[1])
                )
        );

    public void OnCompleted() { }

    public void OnError(Exception error) { }
}
