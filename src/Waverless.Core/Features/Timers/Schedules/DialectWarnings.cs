using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Timers;

/// <summary>Warns once per function about a schedule that Quartz reads differently. Thread-safe.</summary>
internal sealed class DialectWarnings(ILoggerFactory loggers) : IPlugin
{
    private readonly ConcurrentDictionary<FunctionAddress, bool> _reported = new();

    public void Check(FunctionAddress function, FunctionTimer timer)
    {
        if (
            timer is { Cron: { } expression, HasDialect: false }
            && CronDialects.IsAmbiguous(expression)
            && _reported.TryAdd(function, true)
        )
        {
            Log.AmbiguousCron(loggers.CreateLogger<DialectWarnings>(), expression, function);
        }
    }
}
