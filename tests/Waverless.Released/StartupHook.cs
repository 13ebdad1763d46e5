using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using LogEntry = System.Action<string, int, int, string, System.Exception?>;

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

    /// <summary>The warning about inferred clean-up, which no released test can have declared.</summary>
    public const int CleanupInferred = 1920;

    private const string LogObserver = "Waverless.LogObserver";

    private volatile bool _isFiltered;

    public static void Initialize() => DiagnosticListener.AllListeners.Subscribe(new StartupHook());

    public void OnNext(DiagnosticListener value)
    {
        if (value.Name == "Microsoft.Extensions.Hosting")
        {
            value.Subscribe(this);
            AllowNewWarnings();
        }
    }

    public void OnNext(KeyValuePair<string, object?> value) =>
        (value.Value as IHostBuilder)?.ConfigureAppConfiguration(
            (host, configuration) =>
                configuration.AddInMemoryCollection(
                    (Environment.GetEnvironmentVariable(Variable) ?? "")
                        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                        .Select(setting => setting.Split('='))
                        .Where(pair => host.Configuration[pair[0]] is null)
                        .ToDictionary(pair => pair[0], string? (pair) => pair[1])
                )
        );

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    // A module initializer sets the observer after this hook has been initialized.
    private void AllowNewWarnings()
    {
        if (!_isFiltered && AppContext.GetData(LogObserver) is Func<LogEntry> create)
        {
            Func<LogEntry> filter = () =>
            {
                var add = create();
                return (category, level, id, text, exception) =>
                    (id == CleanupInferred ? null : add)?.Invoke(
                        category,
                        level,
                        id,
                        text,
                        exception
                    );
            };
            AppContext.SetData(LogObserver, filter);
            _isFiltered = true;
        }
    }
}
