using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Jobs.Methods;

namespace Waverless.Testing.JobMethods;

/// <summary>A job runs on the type that its call names.</summary>
public sealed class JobInstanceTests
{
    private static readonly Action<IServiceCollection>[] Registrations =
    [
        services => services.AddScoped<IPrinter, Printer>(),
        services => services.AddTransient<IPrinter, Printer>(),
        services => services.AddSingleton<IPrinter>(new Printer()),
        services => services.AddScoped<IPrinter, ColorPrinter>(),
        services => services.AddSingleton<IPrinter>(new ColorPrinter()),
        services => services.AddScoped<IPrinter, BrokenPrinter>(),
        services => services.AddScoped<IPrinter, BrokenPrinter>(_ => new()),
    ];

    [Fact]
    public Task Other_services_of_an_interface_neither_run_nor_are_created() =>
        Gen.Int[0, Registrations.Length - 1]
            .Select(at => Registrations[at])
            .Array[1, 4]
            .Seeded()
            .SampleAsync(
                async registrations =>
                {
                    await using var host = await WaverlessTestHost.StartAsync(waverless =>
                    {
                        waverless.AddPrinter();
                        Array.ForEach(registrations, add => add(waverless.Services));
                    });
                    var jobs = host.Services.GetRequiredService<IJobs>();

                    var id = await jobs.EnqueueAsync(PrinterJobs.Print());
                    await host.RunUntilIdleAsync();

                    Assert.Equal("plain", (await jobs.FindAsync(id))!.Result?.Text);
                },
                iter: 25,
                threads: 1
            );

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed)]
    public async Task An_async_void_implementation_does_not_run()
    {
        var bell = new LateBell();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddIBell().Services.AddSingleton<IBell>(bell)
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueAsync(BellJobs.Ring(1));
        await host.RunUntilIdleAsync();

        Assert.Contains("'LateBell.Ring' is async void", (await jobs.FindAsync(id))!.Error);
        Assert.Equal(0, bell.Rings);
    }

    [Fact]
    public async Task An_async_void_delegate_is_refused()
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
            WaverlessTestHost.StartAsync(waverless =>
                waverless.AddFunction("a/ring", new LateBell().Ring)
            )
        );

        Assert.Contains("async void", failure.Message);
    }

    private sealed class ColorPrinter : Printer
    {
        public override string Print() => "color";
    }

    private sealed class BrokenPrinter : IPrinter
    {
        public BrokenPrinter() =>
            throw new InvalidOperationException("The printer needs a request.");
    }

    private sealed class LateBell : IBell
    {
        public int Rings { get; private set; }

#pragma warning disable WVL095 // The implementation can be in a project without the analyzer.
        public async void Ring(int times)
#pragma warning restore WVL095
        {
            Rings += times;
            await Task.Yield();
        }
    }
}

internal interface IPrinter;

internal class Printer : IPrinter
{
    [Job]
    public virtual string Print() => "plain";
}

internal interface IBell
{
    [Job]
    void Ring(int times);
}
