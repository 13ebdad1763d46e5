using System.Runtime.CompilerServices;

// Stack buffers are always written before they are read, so they need not be zeroed. Zeroing them
// would double the time that a read spends in managed code.
[module: SkipLocalsInit]
