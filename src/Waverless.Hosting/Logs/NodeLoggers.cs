using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Waverless.Hosting.Logs;

/// <summary>
/// Creates the platform's loggers. Their entries reach the node's own log and Loki even if the host
/// has cleared its log providers or uses another logging library. Thread-safe.
/// </summary>
internal sealed class NodeLoggers : ILoggerFactory
{
    private readonly ILoggerFactory _host;
    private readonly IOptionsMonitor<LoggerFilterOptions> _filters;
    private readonly bool _takesProviders;
    private readonly Lock _lock = new();
    private (ILogTarget Target, ILoggerFactory Loggers)[] _targets = [];

    public NodeLoggers(
        ILoggerFactory host,
        IOptionsMonitor<LoggerFilterOptions> filters,
        LogRing ring,
        IServiceProvider services
    )
    {
        _host = host;
        _filters = filters;

        // Factories other than the standard LoggerFactory may silently ignore an added provider.
        _takesProviders = host is LoggerFactory;
        if (!_takesProviders)
        {
            Add(ring, ring);
        }
        else if (!services.GetServices<ILoggerProvider>().Contains(ring))
        {
            host.AddProvider(ring);
        }
    }

    /// <summary>
    /// Providers that the platform's loggers write to in addition to the host's logging. Empty if
    /// the host's logger factory accepts providers.
    /// </summary>
    public IReadOnlyList<(ILogTarget Target, ILoggerFactory Loggers)> Targets => _targets;

    public ILogger CreateLogger(string categoryName)
    {
        var logger = _host.CreateLogger(categoryName);
        return _takesProviders ? logger : new NodeLogger(this, categoryName, logger);
    }

    /// <summary>
    /// Adds a log provider. If the host's logger factory accepts providers, the provider receives
    /// all log entries of the host. Otherwise, it receives at least the platform's log entries.
    /// </summary>
    public void AddProvider(ILoggerProvider provider)
    {
        if (_takesProviders)
        {
            _host.AddProvider(provider);
            return;
        }

        var target = new LogTarget(provider);
        _host.AddProvider(target);
        Add(target, provider);
    }

    /// <summary>Does nothing: the providers are disposed by their creators.</summary>
    public void Dispose() { }

    /// <summary>
    /// Adds a destination for log entries. The host's log filters apply to the destination, including
    /// filters that name its provider.
    /// </summary>
    private void Add(ILogTarget target, ILoggerProvider provider)
    {
        lock (_lock)
        {
            _targets = [.. _targets, (target, new LoggerFactory([provider], _filters))];
        }
    }
}

/// <summary>Forwards entries to another log provider and counts them.</summary>
internal sealed class LogTarget(ILoggerProvider inner) : ILogTarget
{
    private readonly ThreadLocal<long> _lines = new();

    public long LinesOfThread => _lines.Value;

    public ILogger CreateLogger(string categoryName) =>
        new Counter(this, inner.CreateLogger(categoryName));

    /// <summary>Does nothing: the inner provider is disposed by its creator.</summary>
    public void Dispose() { }

    private sealed class Counter(LogTarget target, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            target._lines.Value++;
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
