; The installer for Windows: makensis -DVERSION=… -DSOURCE=DIRECTORY -DOUT=FILE muster.nsi
; installs the program and its service. Silent: muster-….exe /S
Unicode true
Target amd64-unicode
ManifestDPIAware true
!define /ifndef COMPRESSOR lzma ; zlib is quicker, for tests
SetCompressor /SOLID ${COMPRESSOR}

!define UNINSTALL "Software\Microsoft\Windows\CurrentVersion\Uninstall\muster"
Name "muster"
Caption "muster ${VERSION}"
OutFile "${OUT}"
InstallDir "$PROGRAMFILES64\muster"
InstallDirRegKey HKLM "${UNINSTALL}" InstallLocation ; where it is already
RequestExecutionLevel admin
ShowInstDetails show
LicenseData "${SOURCE}/LICENSE.txt"
Page license
Page directory
Page instfiles
UninstPage uninstConfirm
UninstPage instfiles

Section
  SetRegView 64
  ; An upgrade: a program that runs can't be replaced.
  IfFileExists "$INSTDIR\muster.exe" 0 +2
    nsExec::ExecToLog '"$INSTDIR\muster.exe" service stop'
  SetOutPath "$INSTDIR"
  File "${SOURCE}/muster.exe"
  File "${SOURCE}/LICENSE.txt"
  File "${SOURCE}/CHANGELOG.md"
  RMDir /r "$INSTDIR\docs" ; pages of an earlier version may have moved
  SetOutPath "$INSTDIR\docs"
  File /r "${SOURCE}/docs/*"
  SetOutPath "$INSTDIR\examples"
  File /r "${SOURCE}/examples/*"
  SetOutPath "$INSTDIR\sdk"
  File /r "${SOURCE}/sdk/*"
  SetOutPath "$INSTDIR"
  WriteUninstaller "$INSTDIR\uninstall.exe"
  WriteRegStr HKLM "${UNINSTALL}" DisplayName "muster license server"
  WriteRegStr HKLM "${UNINSTALL}" DisplayVersion "${VERSION}"
  WriteRegStr HKLM "${UNINSTALL}" Publisher "muster"
  WriteRegStr HKLM "${UNINSTALL}" InstallLocation "$INSTDIR"
  WriteRegStr HKLM "${UNINSTALL}" UninstallString '"$INSTDIR\uninstall.exe"'
  WriteRegStr HKLM "${UNINSTALL}" QuietUninstallString '"$INSTDIR\uninstall.exe" /S'
  WriteRegDWORD HKLM "${UNINSTALL}" NoModify 1
  WriteRegDWORD HKLM "${UNINSTALL}" NoRepair 1

  nsExec::ExecToLog '"$INSTDIR\muster.exe" service status'
  Pop $0
  StrCmp $0 0 installed
  nsExec::ExecToLog '"$INSTDIR\muster.exe" service install --firewall'
  Pop $0
  StrCmp $0 0 installed
    SetErrorLevel 1
    Abort "The service could not be installed; see above."
installed:
  nsExec::ExecToLog '"$INSTDIR\muster.exe" service start'
  Pop $0
  StrCmp $0 0 +2
    SetErrorLevel 1
SectionEnd

; Keys, licenses, counts and settings stay in ProgramData.
Section Uninstall
  SetRegView 64
  nsExec::ExecToLog '"$INSTDIR\muster.exe" service remove'
  Delete "$INSTDIR\muster.exe"
  Delete "$INSTDIR\LICENSE*" ; up to 0.3.0 without .txt
  Delete "$INSTDIR\CHANGELOG.md"
  RMDir /r "$INSTDIR\docs"
  RMDir /r "$INSTDIR\examples"
  RMDir /r "$INSTDIR\sdk"
  Delete "$INSTDIR\uninstall.exe"
  RMDir "$INSTDIR"
  DeleteRegKey HKLM "${UNINSTALL}"
SectionEnd
