namespace Waverless.Scripts.Engine;

/// <summary>Kinds of messages from the guest library to the host. The host also compiles this file.</summary>
internal enum MessageKind
{
    /// <summary>Starts an operation. The number is its id.</summary>
    Begin,

    /// <summary>Runs an operation that never waits. The host overwrites the message with the reply.</summary>
    Ask,

    /// <summary>Logs the text. The number is the level.</summary>
    Log,

    /// <summary>The function has returned the JSON.</summary>
    Returned,

    /// <summary>
    /// The call has failed. The number is a <see cref="FailureKind"/>, the text is the message, the JSON part
    /// has the code of a host's error, and the body has the stack.
    /// </summary>
    Failed,
}

/// <summary>Kinds of messages from the host to the guest library.</summary>
internal enum Command
{
    /// <summary>Warms the runtime for the engine's image.</summary>
    Boot,

    /// <summary>Loads the assembly in the body, with the symbols in the JSON part.</summary>
    Load,

    /// <summary>Binds the methods whose tokens are in the body. The number is the preparation.</summary>
    Prepare,

    /// <summary>Calls the function with the number. The flag has the <see cref="InputTraits"/>.</summary>
    Start,

    /// <summary>Delivers the reply to the operation with the number. The flag is set for an error.</summary>
    Resume,
}

internal enum FailureKind
{
    Exception,
    BadPayload,
    OutOfMemory,
    StackExhausted,
    InputMisfit,
    ValueMisfit,
}

/// <summary>Describes the input of <see cref="Command.Start"/>.</summary>
[Flags]
internal enum InputTraits
{
    None = 0,

    /// <summary>The input is not JSON.</summary>
    IsBinary = 1,

    /// <summary>The input comes from an HTTP request.</summary>
    IsRequest = 2,
}

/// <summary>The work that is done before a script's image is taken.</summary>
internal enum Preparation
{
    Load,
    Methods,
    MethodsAndJson,
}

/// <summary>Functions that the host appends to Mono's table, named by their symbols.</summary>
internal enum MonoFunction
{
    mono_wasm_invoke_js_function = MonoPatch.TableLength,
    mono_interp_get_imethod,
    interp_compile_interp_method,
    get_virtual_method,
    get_virtual_method_fast,
    mono_interp_dis_mintop_len,
    mono_interp_opname,
    mono_class_get_cctor,
    mono_marshal_get_runtime_invoke_full,
    mono_class_vtable_checked,
    mono_alc_get_default,
    mono_error_cleanup,
    mono_debug_init,
}

/// <summary>Constants of the changes that the host makes to Mono's module.</summary>
internal static class MonoPatch
{
    /// <summary>Length of the unchanged function table.</summary>
    public const int TableLength = 4429;

    /// <summary>
    /// A bit in the reference count of an assembly's image. While the bit is set, Mono initializes none of
    /// the assembly's types, and traps instead of translating one of the assembly's methods.
    /// </summary>
    public const int GuardBit = 1 << 30;

    /// <summary>A bit beside the guard that stays set, and turns off the optimizer's SSA form.</summary>
    public const int ScriptBit = 1 << 29;

    /// <summary>Address of the one guarded method that may be translated. Mono leaves it unused.</summary>
    public const int PermitAddress = 512;

    /// <summary>Flags of a method whose IL Mono has generated. Such a method is not guarded.</summary>
    public const int WrapperBits = 0x7C;
}

/// <summary>A range of the sandbox's memory.</summary>
internal readonly record struct Slice(int Address, int Length);

/// <summary>Arguments of a call between the host and the guest library, in either direction.</summary>
internal readonly record struct Message(
    int Number,
    int Flag = 0,
    Slice Text = default,
    Slice Json = default,
    Slice Body = default,
    Command Command = default
);
