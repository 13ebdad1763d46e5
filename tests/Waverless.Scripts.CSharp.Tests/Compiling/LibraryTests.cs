using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using static Waverless.Scripts.CSharp.Compiling.CompilerFixture;

namespace Waverless.Scripts.CSharp.Compiling;

[Collection<SharedCompiler>]
public sealed class LibraryTests(CompilerFixture compiler)
{
    private const string RuntimeKey = "b03f5f7f11d50a3a";

    [FullRunTheory]
    [InlineData("netstandard", 2, "cc7b13ffcd2ddd51")]
    [InlineData("System.Runtime", 8, RuntimeKey)]
    [InlineData("System.Runtime", 10, RuntimeKey)]
    public async Task A_library_for_a_supported_framework_runs(
        string framework,
        int version,
        string key
    )
    {
        await compiler.Host.DeployAsync(
            $"library{version}",
            Script.Library(Build(framework, version, key))
        );

        Assert.Equal("42", await compiler.Host.CallAsync($"library{version}/answer"));
    }

    [FullRunFact]
    public async Task Source_and_libraries_can_use_a_deployed_dependency()
    {
        var cronos = await File.ReadAllBytesAsync(
            typeof(Cronos.CronExpression).Assembly.Location,
            TestContext.Current.CancellationToken
        );
        var source = Method(
            """return Cronos.CronExpression.Parse($"{a} * * * *").GetNextOccurrence(DateTime.UnixEpoch);"""
        );
        var built = (await compiler.CompileAsync(source.WithFile("Cronos.dll", cronos))).Assemblies[
            0
        ];
        var library = Script.Library(built.Image).WithFile("script.pdb", built.Symbols);
        var complete = library.WithFile("lib/Cronos.dll", cronos);

        await compiler.Host.DeployAsync("dependent", complete);

        Assert.Equal(
            "\"1970-01-01T00:05:00Z\"",
            await compiler.Host.CallAsync("dependent/run", "5")
        );
        Assert.Equal(built.Symbols, (await compiler.CompileAsync(complete)).Assemblies[0].Symbols);
        Assert.Contains(
            "Deploy 'Cronos.dll' with it",
            (await compiler.RejectAsync(library)).Message
        );
    }

    [FullRunFact]
    public async Task Symbols_that_do_not_match_are_dropped_with_a_warning()
    {
        var other = (await compiler.CompileAsync(Method("return a;"))).Assemblies[0].Symbols;

        var compiled = await compiler.CompileAsync(
            Script.Library(Build()).WithFile("script.pdb", other)
        );

        Assert.Null(compiled.Assemblies[0].Symbols);
        Assert.Equal("script.pdb", Assert.Single(compiled.Warnings).File);
    }

    [FullRunFact]
    public async Task A_library_that_cannot_run_is_rejected_with_the_reason()
    {
        (Script, string)[] cases =
        [
            (Script.Library("text"u8), "script.dll: The file is not a .NET library"),
            (Script.Library(Build().AsSpan(0, 600)), "script.dll: The file is not a .NET library"),
            (
                Script.Library(Build(version: 11)),
                "needs 'System.Runtime' 11.0, but scripts have 10.0"
            ),
            (Script.Library(Build(baseType: "Missing")), "uses the type 'System.Missing'"),
            (Script.Library(Build(name: "System.Linq")), "name other than 'System.Linq'"),
            (Script.Library(Build()).WithFile("copy.dll", Build()), "the assembly 'Rules' twice"),
            (Script.Library(Build()).WithFile("more.cs", ""), "both source and 'script.dll'"),
        ];

        foreach (var (script, expected) in cases)
        {
            Assert.Contains(expected, (await compiler.RejectAsync(script)).Message);
        }
    }

    /// <summary>Returns a library whose method <c>Rules.Answer</c> returns 42.</summary>
    private static byte[] Build(
        string framework = "System.Runtime",
        int version = 10,
        string key = RuntimeKey,
        string name = "Rules",
        string baseType = "Object"
    )
    {
        var (metadata, code, image) = (new MetadataBuilder(), new BlobBuilder(), new BlobBuilder());
        var text = metadata.GetOrAddString;
        metadata.AddModule(0, text(name), metadata.GetOrAddGuid(Guid.AllBitsSet), default, default);
        metadata.AddAssembly(
            text(name),
            new(1, 0, 0, 0),
            default,
            default,
            0,
            AssemblyHashAlgorithm.Sha1
        );
        var token = metadata.GetOrAddBlob(Convert.FromHexString(key));
        var scope = metadata.AddAssemblyReference(
            text(framework),
            new(version, 0, 0, 0),
            default,
            token,
            0,
            default
        );
        var body = new InstructionEncoder(new());
        body.LoadConstantI4(42);
        body.OpCode(ILOpCode.Ret);
        var method = metadata.AddMethodDefinition(
            MethodAttributes.Public | MethodAttributes.Static,
            0,
            text("Answer"),
            metadata.GetOrAddBlob(new byte[] { 0, 0, (byte)SignatureTypeCode.Int32 }),
            new MethodBodyStreamEncoder(code).AddMethodBody(body),
            MetadataTokens.ParameterHandle(1)
        );
        var fields = MetadataTokens.FieldDefinitionHandle(1);
        var parent = metadata.AddTypeReference(scope, text("System"), text(baseType));
        metadata.AddTypeDefinition(0, default, text("<Module>"), default, fields, method);
        metadata.AddTypeDefinition(
            TypeAttributes.Public,
            default,
            text("Rules"),
            parent,
            fields,
            method
        );
        new ManagedPEBuilder(
            PEHeaderBuilder.CreateLibraryHeader(),
            new(metadata),
            code,
            deterministicIdProvider: _ => new(Guid.AllBitsSet, 1)
        ).Serialize(image);
        return image.ToArray();
    }
}
