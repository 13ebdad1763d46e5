using System.Diagnostics;

namespace Waverless.EndToEnd.Endpoints;

/// <summary>A client that Kiota generates from the host's OpenAPI document can call the functions.</summary>
public sealed class KiotaTests : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net10.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <RunAnalyzers>false</RunAnalyzers>
            <DefaultItemExcludes>tool/**</DefaultItemExcludes>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="Microsoft.Kiota.Bundle" Version="2.1.2" />
          </ItemGroup>
        </Project>
        """;

    private const string Program = """
        using Microsoft.Kiota.Abstractions.Authentication;
        using Microsoft.Kiota.Bundle;

        var api = new Api.Client(new DefaultRequestAdapter(new AnonymousAuthenticationProvider()));
        var shipped = await api.Code.Ship.PostAsync(new() { To = "Ada", Weight = 3 });
        var text = await api.Generated.Two.GetAsync(request =>
            (request.QueryParameters.A, request.QueryParameters.B) = ("tea", 2));
        var routed = await api.Generated.Routed["a b"].GetAsync();
        try
        {
            await api.Generated.Two.GetAsync();
        }
        catch (Api.Models.HttpValidationProblemDetails problem)
        {
            Console.Write($"{shipped.To} {shipped.Weight}, {text}, {routed}, {problem.Status}");
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-kiota-").FullName;

    [DeepRunFact]
    public async Task The_client_sends_bodies_and_parameters_and_reads_problems()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await OpenApiTests.StartAsync();
        await File.WriteAllTextAsync(
            Path.Combine(_folder, "api.json"),
            (await host.SendAsync("GET /openapi/v1.json")).Body,
            ct
        );
        await File.WriteAllTextAsync(Path.Combine(_folder, "Client.csproj"), Project, ct);
        await File.WriteAllTextAsync(Path.Combine(_folder, "Program.cs"), Program, ct);

        await RunAsync(
            "dotnet",
            "tool install Microsoft.OpenApi.Kiota --version 1.38.0 --tool-path tool"
        );
        await RunAsync(
            Path.Combine(_folder, "tool", "kiota"),
            "generate -l csharp -d api.json -o Api -n Api -c Client"
        );
        await RunAsync("dotnet", "build -o out --disable-build-servers");

        Assert.Equal("Ada 3, tea|2, a b, 400", await RunAsync("dotnet", "out/Client.dll"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<string> RunAsync(string program, string arguments)
    {
        var ct = TestContext.Current.CancellationToken;
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                WorkingDirectory = _folder,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment =
                {
                    ["KIOTA_OFFLINE_ENABLED"] = "true",
                    ["KIOTA_CLI_TELEMETRY_OPTOUT"] = "true",
                    ["DOTNET_ROLL_FORWARD"] = "Major",
                },
            }
        )!;
        var texts = await Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(ct),
            process.StandardError.ReadToEndAsync(ct)
        );
        await process.WaitForExitAsync(ct);
        Assert.True(process.ExitCode == 0, $"{program} {arguments}:\n{string.Concat(texts)}");
        return texts[0];
    }
}
