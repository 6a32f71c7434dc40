/* Runs a command in this console. Prints the mode of the console's input when the command has turned off the echo, and
   again when the command has ended. */

#include <stdio.h>
#include <string.h>
#include <windows.h>

/* Unlike a handler of NULL, this one is not inherited by the command. */
static BOOL WINAPI ignore_ctrl_c(DWORD event)
{
    return event == CTRL_C_EVENT;
}

static BOOL has_mode(DWORD flag)
{
    DWORD mode = 0;
    GetConsoleMode(GetStdHandle(STD_INPUT_HANDLE), &mode);
    return (mode & flag) != 0;
}

static void print_mode(const char *moment)
{
    printf("\n%s:pasting=%d,echo=%d;\n", moment, has_mode(ENABLE_PROCESSED_INPUT), has_mode(ENABLE_ECHO_INPUT));
    fflush(stdout);
}

int main(void)
{
    /* The path of this program contains no space. */
    char *command = strchr(GetCommandLineA(), ' ') + 1;
    STARTUPINFOA startup = { .cb = sizeof startup };
    PROCESS_INFORMATION child;
    BOOL was_hidden = FALSE;
    DWORD code = 0;

    SetConsoleCtrlHandler(ignore_ctrl_c, TRUE);
    if (!CreateProcessA(NULL, command, NULL, NULL, TRUE, 0, NULL, NULL, &startup, &child)) {
        return 1;
    }

    while (WaitForSingleObject(child.hProcess, 20) == WAIT_TIMEOUT) {
        if (!was_hidden && !has_mode(ENABLE_ECHO_INPUT)) {
            was_hidden = TRUE;
            print_mode("hidden");
        }
    }

    print_mode("ended");
    GetExitCodeProcess(child.hProcess, &code);
    printf("code=%lu;\n", code);
    return 0;
}
