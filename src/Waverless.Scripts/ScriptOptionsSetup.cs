using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Wasm.Settings;

namespace Waverless.Scripts;

/// <summary>Reads and validates <see cref="ScriptOptions"/>.</summary>
internal sealed class ScriptOptionsSetup(IServiceProvider services)
    : IConfigureOptions<ScriptOptions>,
        IValidateOptions<ScriptOptions>
{
    public static PackageSection Section { get; } =
        new("Scripts", () => SettingShape.Of<ScriptOptions>().WithOtherKeys());

    public void Configure(ScriptOptions options)
    {
        services.GetService<SettingsCheck>()?.MarkRead(Section.Name);
        foreach (var section in SettingsSection.All(services))
        {
            Section
                .CreateShape()
                .Normalize(section.GetSection(Section.Name))
                .Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
        }
    }

    public ValidateOptionsResult Validate(string? name, ScriptOptions options)
    {
        var result = new ValidateOptionsResultBuilder();
        var millisecond = TimeSpan.FromMilliseconds(1);
        Check(nameof(options.Timeout), options.Timeout, millisecond, FunctionLimits.TimeoutMax);
        Check(
            nameof(options.MemoryBytes),
            options.MemoryBytes,
            FunctionLimits.MemoryMin,
            FunctionLimits.MemoryMax
        );
        Check(nameof(options.Concurrency), options.Concurrency, 1, FunctionLimits.ConcurrencyMax);
        Check(nameof(options.SourceBytesMax), options.SourceBytesMax, 1, 64 << 20);
        Check(nameof(options.FilesMax), options.FilesMax, 1, 10_000);
        Check(nameof(options.ResultBytesMax), options.ResultBytesMax, 1, 1 << 30);
        Check(nameof(options.BacklogBytesMax), options.BacklogBytesMax, 1 << 20, long.MaxValue);
        Check(
            nameof(options.PreparationTimeout),
            options.PreparationTimeout,
            millisecond,
            TimeSpan.FromMinutes(10)
        );
        Check(
            nameof(options.CompilationTimeout),
            options.CompilationTimeout,
            millisecond,
            TimeSpan.FromMinutes(10)
        );
        Check(nameof(options.PreparationsMax), options.PreparationsMax, 1, 256);
        Check(nameof(options.IdleTimeout), options.IdleTimeout, millisecond, TimeSpan.FromDays(30));
        Check(nameof(options.PreparedBytesMax), options.PreparedBytesMax, 0, long.MaxValue);
        Check(
            nameof(options.UsageInterval),
            options.UsageInterval,
            10 * millisecond,
            TimeSpan.FromHours(1)
        );
        Check(
            nameof(options.SandboxesMax),
            options.SandboxesMax,
            1,
            Sandboxes.NativeEngine.SandboxesMax
        );
        Check(
            nameof(options.SandboxBytesMax),
            options.SandboxBytesMax ?? long.MaxValue,
            16 << 20,
            long.MaxValue
        );
        return result.Build();

        void Check<T>(string setting, T value, T min, T max)
            where T : IComparable<T>
        {
            if (value.CompareTo(min) < 0 || value.CompareTo(max) > 0)
            {
                result.AddError(
                    $"Waverless:Scripts:{setting} is {value}; expected {min} to {max}."
                );
            }
        }
    }
}
